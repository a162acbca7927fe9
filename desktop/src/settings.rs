//! What an administrator has set for the computer, and what the program remembers for its user.

use std::{
    fs::{self, File},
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
    /// A clinical display: no alert covers it or takes its keyboard.
    pub spares_screen: bool,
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
            spares_screen: value("COVER_SCREEN")
                .is_some_and(|text| !["yes", "true", "on", "1"].contains(&text.to_lowercase().as_str())),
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

/// What a further start of the program asks of the one that runs.
#[derive(Debug, Clone, Copy)]
pub enum Request {
    Show,
    Quit,
    /// Quit if there is no working window.
    GiveWay,
}

/// The user's folder. All of their sessions share the link, and each has its own lock and requests.
pub struct Folder {
    pub path: PathBuf,
    session: String,
}

impl Folder {
    pub fn open(path: PathBuf, session: &str) -> io::Result<Self> {
        fs::create_dir_all(&path)?;
        #[cfg(unix)]
        fs::set_permissions(&path, std::os::unix::fs::PermissionsExt::from_mode(0o700))?;

        Ok(Self { path, session: session.replace(|letter: char| !letter.is_ascii_alphanumeric(), "_") })
    }

    pub fn lock_file(&self) -> io::Result<File> {
        File::options()
            .write(true)
            .create(true)
            .truncate(false)
            .open(self.path.join(format!("lock-{}", self.session)))
    }

    fn request_file(&self, request: Request) -> PathBuf {
        self.path.join(format!("{request:?}-{}", self.session).to_lowercase())
    }

    pub fn ask(&self, request: Request) -> io::Result<()> {
        File::create(self.request_file(request)).map(drop)
    }

    pub fn take(&self, request: Request) -> bool {
        fs::remove_file(self.request_file(request)).is_ok()
    }

    pub fn link(&self) -> Option<Link> {
        serde_json::from_slice(&fs::read(self.path.join("link.json")).ok()?).ok()
    }

    pub fn save(&self, link: &Link) -> io::Result<()> {
        let draft = self.path.join(format!("link-{}.new", self.session));
        let mut file = File::create(&draft)?;
        file.write_all(&serde_json::to_vec(link)?)?;
        file.sync_all()?;
        drop(file);
        fs::rename(draft, self.path.join("link.json"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn settings_are_read_as_people_write_them() {
        let found = Machine::parse(
            "\u{feff}server = \"Chat.example.org:8448/#/alerts\"\r\n#PROXY=x\r\nPLACE_KEY= aB3 \r\nAUTHORITY=\r\ncover_screen=No",
        );
        let expected = Machine {
            server: Some("https://chat.example.org:8448".into()),
            place_key: Some("aB3".into()),
            spares_screen: true,
            ..Machine::default()
        };
        assert_eq!(found, expected);
        assert_eq!(server_url(" http://localhost:8008/ "), "http://localhost:8008");
    }
}
