//! The three packages of the server, with their bill of materials and notices.

use std::path::Path;

use anyhow::Result;

use super::build::{self, Origin};
use super::components::{self, Component};
use super::contents::Contents;
use super::nats_server::NatsServer;
use super::release::Release;
use super::{archive, debian, image, materials, system_files};
use crate::checkout::Checkout;
use crate::processes::output_of;

const PRODUCT: &str = "alphorn";

/// What the packages need in addition to the programs. It is collected first, so that no problem with it wastes a build.
pub(super) struct Server<'a> {
    origin: Origin<'a>,
    nats_server: NatsServer,
    system_programs: Vec<String>,
    components: Vec<Component>,
    notices: String,
}

impl<'a> Server<'a> {
    pub(super) fn prepare(checkout: &Checkout, origin: Origin<'a>) -> Result<Self> {
        println!("package: collecting licences");
        output_of(checkout.command("web/build.sh").arg("--packages"))?;
        let nats_server = NatsServer::obtain()?;

        let mut system_programs = system_files::speech_program()?;
        system_programs.extend(system_files::libraries_of(&nats_server.path)?);
        if let Origin::Built(program) = origin {
            system_programs.extend(system_files::libraries_of(program)?);
        }

        let mut components = components::of_server(checkout)?;
        components.extend(nats_server.components()?);
        components.extend(components::of_image(checkout, &system_programs, system_files::SPEECH_DATA)?);
        let components = components::without_copies(components);

        let notices = materials::notices(checkout, &components)?;
        Ok(Self { origin, nats_server, system_programs, components, notices })
    }

    /// Builds the programs, and writes all files to `folder`.
    pub(super) fn write(self, checkout: &Checkout, release: &Release, folder: &Path) -> Result<()> {
        let programs = build::server(checkout, self.origin)?;

        println!("package: writing to {}", folder.display());
        materials::bill(PRODUCT, &self.components, release)?.write(folder)?;
        materials::notices_file(PRODUCT, &self.notices, release).write(folder)?;
        materials::sources(&self.components).write(folder)?;

        let contents = Contents::collect(checkout, programs, self.nats_server, self.notices)?;
        debian::package(&contents, release)?.write(folder)?;
        image::image(&contents, &self.system_programs, release)?.write(folder)?;
        archive::archive(&contents, release)?.write(folder)?;
        Ok(())
    }
}
