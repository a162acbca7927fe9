//! What an administrator has set for the computer, and what the program remembers for its user.

use std::{
    fs::{self, File, TryLockError},
    io::{self, Write as _},
    path::{Path, PathBuf},
};

use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Machine {
    pub server: Option<String>,
    pub place_key: Option<String>,
    pub proxy: Option<String>,
    /// A file with certificate authorities, which are trusted in addition to those of the system.
    pub authority: Option<String>,
}

impl Machine {
    pub fn from(value: impl Fn(&str) -> Option<String>) -> Self {
        let value = |name| {
            Some(value(name)?.trim().trim_matches(['"', '\'']).to_owned()).filter(|text| !text.is_empty())
        };
        Self {
            server: value("SERVER").map(|text| server_url(&text)),
            place_key: value("PLACE_KEY"),
            proxy: value("PROXY"),
            authority: value("AUTHORITY"),
        }
    }

    fn parse(text: &str) -> Self {
        let lines = || text.trim_start_matches('\u{feff}').lines().filter_map(|line| line.split_once('='));
        Self::from(|name| {
            lines()
                .rfind(|(found, _)| found.trim().eq_ignore_ascii_case(name))
                .map(|(_, value)| value.to_owned())
        })
    }

    pub fn read(file: &Path) -> io::Result<Self> {
        let explain = |error: io::Error| {
            io::Error::new(error.kind(), format!("cannot read {}: {error}", file.display()))
        };
        Ok(Self::parse(&fs::read_to_string(file).map_err(explain)?))
    }
}

/// Accepts a name, or any address from the browser.
pub fn server_url(text: &str) -> String {
    let text = text.trim().to_lowercase();
    let (scheme, rest) = text.split_once("://").unwrap_or(("", &text));
    format!(
        "{}://{}",
        if scheme == "http" { scheme } else { "https" },
        rest.split(['/', '#', '?']).next().unwrap_or_default()
    )
}

/// The way to the server. Its secret receives and answers alerts, and opens no message.
#[derive(Clone, Serialize, Deserialize)]
pub struct Link {
    pub server: String,
    pub secret: String,
    /// Known before the first request, because the server's own address may be the one that has failed.
    pub nodes: Vec<String>,
}

/// The user's folder, which only one process can have.
pub struct Folder {
    pub path: PathBuf,
    _lock: File,
}

impl Folder {
    /// `None` if the program runs already.
    pub fn claim(path: PathBuf, wants_window: bool) -> io::Result<Option<Self>> {
        fs::create_dir_all(&path)?;
        #[cfg(unix)]
        fs::set_permissions(&path, std::os::unix::fs::PermissionsExt::from_mode(0o700))?;
        if wants_window {
            File::create(path.join("show"))?;
        }
        let lock = File::options().write(true).create(true).truncate(false).open(path.join("lock"))?;
        // Where locks do not work, two programs are better than none.
        Ok((!matches!(lock.try_lock(), Err(TryLockError::WouldBlock))).then_some(Self { path, _lock: lock }))
    }

    pub fn take_window_request(&self) -> bool {
        fs::remove_file(self.path.join("show")).is_ok()
    }

    pub fn link(&self) -> Option<Link> {
        serde_json::from_slice(&fs::read(self.path.join("link.json")).ok()?).ok()
    }

    pub fn save(&self, link: &Link) -> io::Result<()> {
        let mut file = File::create(self.path.join("link.new"))?;
        file.write_all(&serde_json::to_vec(link)?)?;
        file.sync_all()?;
        drop(file);
        fs::rename(self.path.join("link.new"), self.path.join("link.json"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn settings_are_read_as_people_write_them() {
        let found = Machine::parse(
            "\u{feff}server = \"Chat.example.org:8448/#/alerts\"\r\n#PROXY=x\r\nPLACE_KEY= aB3 \r\nAUTHORITY=\r\n",
        );
        let expected = Machine {
            server: Some("https://chat.example.org:8448".into()),
            place_key: Some("aB3".into()),
            ..Machine::default()
        };
        assert_eq!(found, expected);
        assert_eq!(server_url(" http://localhost:8008/ "), "http://localhost:8008");
    }
}
