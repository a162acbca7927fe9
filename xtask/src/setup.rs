//! `cargo xtask setup`: installs missing dependencies for building and testing.
//!
//! `setup.sh` installs what the build needs, because this program cannot be built without that. The catalogue has the rest.

use anyhow::{Context, Result};

use crate::checkout::Checkout;
use crate::{ci, nats};

pub(crate) fn run(checkout: &Checkout, args: &[String]) -> Result<bool> {
    let status = checkout.command("./setup.sh").status().context("cannot run setup.sh")?;
    if !status.success() {
        return Ok(false);
    }
    ci::run(checkout, &[args, &["--install".to_owned()]].concat())?;
    nats::run(&[])?;
    println!("all dependencies are installed");
    Ok(true)
}
