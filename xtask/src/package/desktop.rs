//! The packages of the desktop program. `desktop/package` writes them; this module adds notices and a bill of materials.

use std::fs;
use std::path::Path;

use anyhow::{Context as _, Result, ensure};

use super::components::{self, Component};
use super::materials;
use super::release::Release;
use crate::checkout::Checkout;
use crate::processes::output_of;

/// A system on which the desktop program runs.
#[derive(Clone, Copy, Debug)]
pub(super) enum System {
    Linux,
    Windows,
}

/// What the package for one system needs in addition to its program.
pub(super) struct Desktop {
    product: &'static str,
    components: Vec<Component>,
    notices: String,
}

impl Desktop {
    pub(super) fn prepare(checkout: &Checkout, system: System) -> Result<Self> {
        let (product, target) = match system {
            System::Linux => ("alphorn-desktop-linux", checkout.host_target()?),
            System::Windows => ("alphorn-desktop-windows", "x86_64-pc-windows-msvc".to_owned()),
        };
        let components = components::of_desktop(checkout, &target)?;
        let notices = materials::notices(checkout, &components)?;
        Ok(Self { product, components, notices })
    }

    /// Both paths are absolute.
    pub(super) fn write(
        &self,
        checkout: &Checkout,
        program: &Path,
        release: &Release,
        folder: &Path,
    ) -> Result<()> {
        materials::bill(self.product, &self.components, release)?.write(folder)?;
        let notices = materials::notices_file(self.product, &self.notices, release).write(folder)?;
        output_of(checkout.command("desktop/package").args([program, folder]).env("NOTICES", notices))?;
        Ok(())
    }
}

/// Fails unless the file is the desktop program of this version, for this system.
pub(super) fn check_program(file: &Path, system: System, version: &str) -> Result<()> {
    let content = fs::read(file).with_context(|| format!("cannot read {}", file.display()))?;

    // `desktop/package` chooses the kind of package by the name.
    let is_exe = file.extension().is_some_and(|extension| extension == "exe");
    let fits = match system {
        System::Linux => !is_exe && content.starts_with(b"\x7fELF"),
        System::Windows => is_exe && content.starts_with(b"MZ"),
    };
    ensure!(fits, "{} is not a program for {system:?}", file.display());

    let line = format!("alphorn-desktop {version}\n");
    let has_version = content.windows(line.len()).any(|window| window == line.as_bytes());
    ensure!(has_version, "{} is not version {version} of the desktop program", file.display());
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_program_of_another_version_or_system_is_refused() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("alphorn-desktop.exe");
        fs::write(&file, "MZ..alphorn-desktop 1.2.10\n..").unwrap();

        assert!(check_program(&file, System::Windows, "1.2.10").is_ok());
        assert!(check_program(&file, System::Windows, "1.2.1").is_err());
        assert!(check_program(&file, System::Linux, "1.2.10").is_err());
    }
}
