//! The names of the files in an archive, as they are after unpacking and packing it on any system.

use std::collections::BTreeMap;

use icu_normalizer::ComposingNormalizerBorrowed;

use super::Archive;
use crate::{Error, Result};

const NAMES_MAX: usize = 5_000_000;
/// The characters of the bytes from 128 in code page 437, which is the default for names in ZIP archives.
const CODE_PAGE_437: &str = "ÇüéâäàåçêëèïîìÄÅÉæÆôöòûùÿÖÜ¢£¥₧ƒáíóúñÑªº¿⌐¬½¼¡«»░▒▓│┤╡╢╖╕╣║╗╝╜╛┐\
    └┴┬├─┼╞╟╚╔╩╦╠═╬╧╨╤╥╙╘╒╓╫╪┘┌█▄▌▐▀αßΓπΣσµτΦΘΩδ∞φε∩≡±≥≤⌠⌡÷≈°∙·√ⁿ²■\u{a0}";

/// The stored names of files, by their paths with `/` as the separator.
pub(crate) type Names = BTreeMap<String, String>;

impl Archive {
    /// Returns all files whose paths start with a folder such as `data/`, except those that file managers add.
    pub(crate) fn files(&self, folder: &str) -> Result<Names> {
        let root = match self {
            Self::Folder(root) => root,
            Self::Zip(zip) => {
                let mut names = index(zip.file_names().flatten().map(std::borrow::Cow::into_owned));
                names.retain(|path, _| path.starts_with(folder));
                return Ok(names);
            }
        };
        let (mut names, mut folders) = (Vec::new(), vec![folder.to_owned()]);
        folders.retain(|folder| root.join(folder).is_dir());
        while let Some(folder) = folders.pop() {
            let what = format!("cannot read {}", root.join(&folder).display());
            for entry in std::fs::read_dir(root.join(&folder)).map_err(Error::input(&what))? {
                let entry = entry.map_err(Error::input(&what))?;
                let name = format!("{folder}{}", entry.file_name().to_string_lossy());
                if entry.file_type().map_err(Error::input(&what))?.is_dir() {
                    folders.push(format!("{name}/"));
                } else {
                    names.push(name);
                }
                if names.len() + folders.len() > NAMES_MAX {
                    return Err(Error::Input(format!("{} has more than {NAMES_MAX} files", root.display())));
                }
            }
        }
        Ok(index(names))
    }
}

pub(crate) fn index(names: impl IntoIterator<Item = String>) -> Names {
    let is_content = |path: &str| {
        let name = split(path).1;
        !["", ".DS_Store", "Thumbs.db"].contains(&name) && !name.starts_with("._")
    };
    let paths =
        names.into_iter().map(|name| (name.replace('\\', "/").trim_start_matches("./").to_owned(), name));
    paths.filter(|(path, _)| is_content(path)).collect()
}

/// Splits a path after its last `/`.
pub(crate) fn split(path: &str) -> (&str, &str) {
    path.split_at(path.rfind('/').map_or(0, |at| at + 1))
}

/// Returns what all spellings of a name have in common. Slack's archives do not declare that their names are UTF-8, so
/// tools read them in another encoding; macOS decomposes accents; and some file systems ignore case.
pub(crate) fn comparable(name: &str) -> String {
    let reread = |byte_of: fn(char) -> Option<u8>| {
        let bytes = name
            .chars()
            .map(|letter| u8::try_from(letter).ok().filter(u8::is_ascii).or_else(|| byte_of(letter)));
        String::from_utf8(bytes.collect::<Option<_>>()?).ok()
    };
    let repaired =
        reread(|letter| u8::try_from(128 + CODE_PAGE_437.chars().position(|known| known == letter)?).ok())
            .or_else(|| reread(|letter| u8::try_from(letter).ok()));
    ComposingNormalizerBorrowed::new_nfkc().normalize(repaired.as_deref().unwrap_or(name)).to_lowercase()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn spellings_of_a_name_are_equal_and_other_names_are_not() {
        for spelling in ["ku\u{308}che", "Küche", "k├╝che", "kÃ¼che", "ku╠êche"] {
            assert_eq!(comparable(spelling), "küche", "{spelling}");
        }
        assert_eq!(comparable("ﾋﾞｭｰｱ"), "ビューア");
        assert_eq!(comparable("µèÇΦíô"), "技術");
        assert_ne!(comparable("kuche"), comparable("küche"));
    }

    #[test]
    fn separators_are_unified_and_what_file_managers_add_is_left_out() {
        let names = ["a\\b.json", "./c.json", "a/", "a/.DS_Store", "__MACOSX/a/._b.json"];
        let names = index(names.map(str::to_owned));
        assert_eq!(Vec::from_iter(names.keys()), ["a/b.json", "c.json"]);
        assert_eq!(names["a/b.json"], "a\\b.json");
    }
}
