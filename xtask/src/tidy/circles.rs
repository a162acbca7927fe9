//! Import circles: files of one package that use each other, directly or through others. They can only be understood
//! together, so shared definitions belong into a file below them.
//!
//! A module is part of its parent: what it uses, its parent uses. It can use what its parents define, which is never an edge
//! of a circle.

mod imports;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use self::imports::Imports;
use super::Finding;

/// A module, by its path below the crate root.
type ModulePath = Vec<String>;

/// The modules of one package.
struct Package {
    modules: BTreeMap<ModulePath, Module>,
}

struct Module {
    file: PathBuf,
    imports: Imports,
}

/// Finds circles in all packages. `sources` are Rust files with their text.
pub(super) fn check(sources: &[(PathBuf, String)]) -> Vec<Finding> {
    let mut packages: BTreeMap<PathBuf, Package> = BTreeMap::new();
    let mut findings = Vec::new();
    for (file, text) in sources {
        let Some((root, module)) = module_path(file) else { continue };
        match Imports::parse(text) {
            Ok(imports) => {
                let package = packages.entry(root).or_insert_with(|| Package { modules: BTreeMap::new() });
                package.modules.entry(module).or_insert(Module { file: file.clone(), imports });
            }
            Err(error) => findings.push(Finding::in_file(file, format!("cannot be parsed: {error}"))),
        }
    }
    let of_folders = packages.values().flat_map(|package| package.circles(true));
    let of_files = packages.values().flat_map(|package| package.circles(false));
    let circles: BTreeSet<_> = of_files.chain(of_folders).collect();
    for circle in circles {
        let names: Vec<_> = circle.iter().map(|file| file.display().to_string()).collect();
        if let Some(first) = circle.first() {
            findings.push(Finding::in_file(first, format!("import circle: {}", names.join(", "))));
        }
    }
    findings
}

/// The source folder of the package and the module path of a file. Tests and other programs are no part of a package's
/// modules.
fn module_path(file: &Path) -> Option<(PathBuf, ModulePath)> {
    let components: Vec<_> = file.components().map(|part| part.as_os_str().to_string_lossy()).collect();
    let source = components.iter().position(|part| part == "src")?;
    let mut path: ModulePath = components.get(source + 1..)?.iter().map(|part| part.to_string()).collect();
    let name = path.pop()?.strip_suffix(".rs")?.to_owned();
    if name == "tests" || path.first().is_some_and(|folder| folder == "bin") {
        return None;
    }
    if !(path.is_empty() && (name == "lib" || name == "main")) {
        path.push(name);
    }
    Some((components.get(..=source)?.iter().map(|part| part.as_ref()).collect(), path))
}

impl Package {
    /// The groups of files that use each other; with `by_folder`, also through the files in their folders.
    fn circles(&self, by_folder: bool) -> Vec<Vec<PathBuf>> {
        let mut edges: BTreeMap<&ModulePath, BTreeSet<&ModulePath>> = BTreeMap::new();
        for module in self.modules.keys() {
            for (from, to) in self
                .used_by(module)
                .into_iter()
                .filter_map(|used| if by_folder { self.siblings(module, used) } else { Some((module, used)) })
            {
                edges.entry(from).or_default().insert(to);
            }
        }
        let reachable: BTreeMap<_, _> =
            edges.keys().map(|module| (*module, reachable(&edges, module))).collect();
        let mut circles = BTreeSet::new();
        for (module, reached) in &reachable {
            let mutual =
                |other: &&&ModulePath| reachable.get(**other).is_some_and(|back| back.contains(module));
            let circle: Vec<_> =
                reached.iter().filter(mutual).filter_map(|other| self.modules.get(*other)).collect();
            if circle.len() > 1 {
                circles.insert(circle.into_iter().map(|module| module.file.clone()).collect());
            }
        }
        circles.into_iter().collect()
    }

    /// The two modules with one parent that contain these two. `None` if one contains the other.
    fn siblings(&self, one: &ModulePath, other: &ModulePath) -> Option<(&ModulePath, &ModulePath)> {
        let shared = one.iter().zip(other).take_while(|(one, other)| one == other).count();
        let find = |module: &ModulePath| Some(self.modules.get_key_value(module.get(..=shared)?)?.0);
        find(one).zip(find(other))
    }

    /// The modules that a module uses, without its parents.
    fn used_by(&self, module: &ModulePath) -> BTreeSet<&ModulePath> {
        let Some(Module { imports, .. }) = self.modules.get(module) else { return BTreeSet::new() };
        let used = imports.used_paths().filter_map(|path| self.definition(module, path, 0));
        used.filter(|target| !module.starts_with(target)).collect()
    }

    /// The module that defines the item at `path`, as seen from `from`. `None` for other packages and for modules.
    fn definition(&self, from: &ModulePath, path: &[String], depth: usize) -> Option<&ModulePath> {
        const REEXPORTS_MAX: usize = 16;
        let (mut module, mut rest) = self.start(from, path)?;
        while let Some((first, after)) = rest.split_first() {
            let mut inner = module.clone();
            inner.push(first.clone());
            if !self.modules.contains_key(&inner) {
                break;
            }
            (module, rest) = (inner, after);
        }
        let name = rest.first()?;
        let (module, found) = self.modules.get_key_value(&module)?;
        match found.imports.get(name) {
            // The item itself is imported there.
            Some(imported) if depth < REEXPORTS_MAX => {
                let path: Vec<_> = imported.iter().chain(rest.iter().skip(1)).cloned().collect();
                self.definition(module, &path, depth + 1)
            }
            _ => Some(module),
        }
    }

    /// The module in which a path begins, and the rest of the path.
    fn start<'a>(&self, from: &ModulePath, path: &'a [String]) -> Option<(ModulePath, &'a [String])> {
        let (first, rest) = path.split_first()?;
        match first.as_str() {
            "crate" => Some((Vec::new(), rest)),
            "self" => Some((from.clone(), rest)),
            "super" => {
                let (mut module, mut rest) = (from.clone(), path);
                while let Some((first, after)) = rest.split_first()
                    && first == "super"
                {
                    module.pop();
                    rest = after;
                }
                Some((module, rest))
            }
            name => {
                let mut child = from.clone();
                child.push(name.to_owned());
                self.modules.contains_key(&child).then(|| (from.clone(), path))
            }
        }
    }
}

/// All modules that can be reached from `start` along at least one edge.
fn reachable<'a>(
    edges: &BTreeMap<&'a ModulePath, BTreeSet<&'a ModulePath>>,
    start: &ModulePath,
) -> BTreeSet<&'a ModulePath> {
    let mut found = BTreeSet::new();
    let mut open: Vec<_> = edges.get(start).into_iter().flatten().copied().collect();
    while let Some(module) = open.pop() {
        if found.insert(module) {
            open.extend(edges.get(module).into_iter().flatten().copied());
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    fn circles(files: &[(&str, &str)]) -> Vec<String> {
        let sources: Vec<_> = files
            .iter()
            .map(|(file, text)| (PathBuf::from(format!("a/src/{file}")), (*text).to_owned()))
            .collect();
        check(&sources).into_iter().map(|finding| finding.to_string()).collect()
    }

    #[test]
    fn files_that_use_each_other_are_found() {
        let found = circles(&[
            ("lib.rs", "mod one; mod two; mod three;"),
            ("one.rs", "use crate::two::B; struct A;"),
            ("two.rs", "use super::three; struct B(three::C);"),
            ("three.rs", "fn f() { dbg(super::one::A) }"),
        ]);
        assert_eq!(found, ["a/src/one.rs: import circle: a/src/one.rs, a/src/three.rs, a/src/two.rs"]);
    }

    #[test]
    fn circles_through_reexports_and_parents_are_found() {
        let found = circles(&[
            ("lib.rs", "mod list; mod view; pub use list::List;"),
            ("list.rs", "mod item; use item::Item; pub struct List(Item);"),
            ("list/item.rs", "use crate::view::View; pub struct Item(View);"),
            ("view.rs", "use crate::List; pub struct View;"),
        ]);
        assert_eq!(found.len(), 2, "one of files, one of folders: {found:?}");
    }

    #[test]
    fn folders_that_use_each_other_through_different_files_are_found() {
        let found = circles(&[
            ("lib.rs", "mod groups; mod people;"),
            ("groups.rs", "mod change; mod show;"),
            ("groups/change.rs", "pub struct Rooms;"),
            ("groups/show.rs", "use crate::people::show::State;"),
            ("people.rs", "mod import; mod show;"),
            ("people/import.rs", "use crate::groups::change::Rooms;"),
            ("people/show.rs", "pub struct State;"),
        ]);
        assert_eq!(found, ["a/src/groups.rs: import circle: a/src/groups.rs, a/src/people.rs"]);
    }

    #[test]
    fn modules_may_use_their_parents_and_tests_may_use_everything() {
        let found = circles(&[
            ("lib.rs", "mod one; mod two; use one::A; pub struct Root(A);"),
            ("one.rs", "use super::Root; use crate::two::B; #[cfg(test)] mod tests { use super::*; }"),
            ("two.rs", "pub struct B; #[cfg(test)] mod tests { use crate::one::A; }"),
            ("two/tests.rs", "use crate::one::A;"),
        ]);
        assert_eq!(found, [""; 0]);
    }
}
