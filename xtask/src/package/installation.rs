//! Installs each package on a bare Debian 12 system and uses the server as its administrator and two people would.

mod cgroup;
mod client;
mod cluster;
mod demo;
mod first_day;
mod machine;
mod network;
mod package;

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Instant;

use anyhow::{Context as _, Result, bail, ensure};

use self::client::Client;
use self::machine::Machine;
use self::package::{Package, run_container};
use super::release::REHEARSAL;
use crate::checkout::Checkout;

/// Address of the server on its own machine.
const SERVER: &str = "http://127.0.0.1:8008";

/// Copies the package with an older version number.
const MAKE_OLDER: &str = "\
dpkg-deb --raw-extract new.deb older
sed --in-place 's/^Version: .*/Version: 0.0.0~before/' older/DEBIAN/control
dpkg-deb -Znone --build --root-owner-group older older.deb";

/// Fails if a file in the data directory belongs to another user than the server.
const ALL_OF_SERVER: &str = "test -z \"$(find /var/lib/alphorn ! -user alphorn)\"";

/// The page with the settings for nginx.
const PROXY_PAGE: &str = "docs/install/reverse-proxy.md";

/// The options of `cargo xtask package test`.
pub(super) struct Options<'a> {
    folder: &'a Path,
    older: Option<&'a Path>,
    only: &'a str,
}

impl<'a> Options<'a> {
    pub(super) fn parse(args: &[&'a str], folder: &'a Path) -> Result<Self> {
        let mut options = Self { folder, older: None, only: "" };
        for pair in args.chunks(2) {
            match *pair {
                ["--folder", folder] => options.folder = Path::new(folder),
                ["--upgrade-from", file] => options.older = Some(Path::new(file)),
                ["--only", text] => options.only = text,
                _ => bail!("unknown options: {}\n\n{}", pair.join(" "), super::USAGE),
            }
        }
        Ok(options)
    }
}

/// A test, which gets the tar file of a bare system, and the package.
type Test<'a> = &'a dyn Fn(&Path, &Path) -> Result<()>;

pub(super) fn test(checkout: &Checkout, options: &Options<'_>) -> Result<()> {
    let started = Instant::now();
    let cache = checkout.target_folder()?.join("package-test");
    let mut passed = 0;
    let mut run = |name: &str, package: Package, further: &str, test: Test<'_>| -> Result<()> {
        if name.contains(options.only) {
            let file = find(options.folder, package.ending())?;
            let system = machine::debian(&cache, &format!("{}{further}", package.further()))?;
            println!("{name}:");
            test(&system, &file).with_context(|| format!("the test `{name}` failed"))?;
            passed += 1;
        }
        Ok(())
    };

    run("Debian package and its upgrade", Package::Debian, "", &|system, file| {
        debian_package(&Machine::boot(system)?, file, options.older)
    })?;
    run("demo", Package::Debian, "", &|system, file| demo::test(&Machine::boot(system)?, file))?;
    run("reverse proxy", Package::Debian, ",nginx-light", &|system, file| {
        reverse_proxy(checkout, &Machine::boot(system)?, file)
    })?;
    run("archive", Package::Archive, "", &|system, file| archive(&Machine::boot(system)?, file))?;
    run("container image", Package::Image, "", &|system, file| container(&Machine::boot(system)?, file))?;
    for package in Package::ALL {
        run(&format!("first day with the {package}"), package, "", &|system, file| {
            first_day::test(checkout, system, package, file)
        })?;
        run(&format!("cluster with the {package}"), package, "", &|system, file| {
            cluster::test(system, package, file)
        })?;
    }

    ensure!(passed > 0, "no test has `{}` in its name", options.only);
    println!("package test: {passed} passed, 0 failed, {:.0} s", started.elapsed().as_secs_f64());
    Ok(())
}

/// The server's package whose name ends so.
fn find(folder: &Path, ending: &str) -> Result<PathBuf> {
    let files = fs::read_dir(folder)
        .with_context(|| format!("{} does not exist; run `cargo xtask package` first", folder.display()))?;
    let mut paths = files.filter_map(|entry| Some(entry.ok()?.path()));
    paths
        .find(|path| path.to_string_lossy().ends_with(ending) && !path.ends_with("alphorn-desktop.deb"))
        .with_context(|| format!("{} has no package that ends with {ending}", folder.display()))
}

fn step(text: &str) {
    println!("  {text}");
}

fn debian_package(machine: &Machine, package: &Path, older: Option<&Path>) -> Result<()> {
    machine.copy(package, "new.deb")?;
    match older {
        Some(older) => machine.copy(older, "older.deb")?,
        None => drop(machine.run(MAKE_OLDER)?),
    }
    first_start(machine)?;

    step("with a name, it starts, and people can talk");
    machine.run("echo 'alphorn alphorn/server-name string example.org' | debconf-set-selections")?;
    let said = machine.run("apt-get install --yes ./older.deb")?;
    ensure!(said.contains("Alphorn is running at https://example.org:8448"), "it says:\n{said}");
    let people = Conversation::begin(machine)?;

    step("commands of root on the stopped server do not lock it out");
    machine.run(
        "systemctl stop alphorn && alphorn user list && alphorn store rebuild && systemctl start alphorn",
    )?;
    people.check()?;

    step("systemd restarts it after a crash");
    machine.run("systemctl kill --signal KILL alphorn")?;
    machine.wait_for_server()?;
    people.check()?;

    upgrade(machine, &people)?;

    step("backups to a directory that systemd protects are refused with the reason");
    for directory in ["/mnt/nas/new", "/mnt/nas"] {
        let said =
            machine.run(&format!("mkdir -p -m 777 /mnt/nas; ! alphorn backup start {directory} 2>&1"))?;
        ensure!(said.contains("ReadWritePaths="), "it says:\n{said}");
    }

    step("a backup can be restored");
    machine.run(
        "alphorn backup /srv/backup && systemctl stop alphorn && mv /var/lib/alphorn /srv/replaced \
         && alphorn restore /srv/backup && systemctl start alphorn",
    )?;
    people.check()?;
    machine.run(ALL_OF_SERVER)?;

    step("removing it keeps the data");
    machine.run("apt-get remove --yes alphorn && ! systemctl is-active alphorn && ! command -v alphorn")?;
    machine.run("apt-get install --yes ./new.deb")?;
    people.check()?;

    step("purging it deletes the data only if the administrator wants that");
    machine.run(
        "apt-get purge --yes alphorn && test -s /var/lib/alphorn/alphorn.db && test ! -e /etc/alphorn",
    )?;
    machine.run("apt-get install --yes ./new.deb")?;
    people.check()?;
    machine.run("echo 'alphorn alphorn/remove-data boolean true' | debconf-set-selections")?;
    machine.run("apt-get purge --yes alphorn && test ! -e /var/lib/alphorn")?;
    Ok(())
}

fn upgrade(machine: &Machine, people: &Conversation<'_>) -> Result<()> {
    step("an upgrade restarts it and keeps messages, sessions and settings");
    machine.run("echo '# changed' >>/etc/alphorn/alphorn.toml")?;
    let before = machine.run("systemctl show --property MainPID alphorn")?;
    // If the default settings differ between the releases, dpkg would ask which file to use.
    let said = machine.run("apt-get install --yes --option Dpkg::Options::=--force-confold ./new.deb")?;
    ensure!(
        machine.run("systemctl show --property MainPID alphorn")? != before,
        "the old version still runs:\n{said}"
    );
    machine.run("grep --quiet '# changed' /etc/alphorn/alphorn.toml")?;
    people.check()?;

    step("the upgrade can be finalised, and the manual is installed");
    machine.run("alphorn upgrade finalise --yes --force")?;
    machine.run("cd /usr/share/doc/alphorn && test -s operate/index.md && test -d images")?;
    people.check()
}

/// Installs the package without a server name, answers from the command line, and removes everything.
fn first_start(machine: &Machine) -> Result<()> {
    step("without a name, it serves a page that asks for it, and says where");
    let said = machine.run("apt-get install --yes ./new.deb")?;
    ensure!(said.contains("Open its page") && said.contains("asks for the code"), "it says:\n{said}");
    machine.run("curl --silent --fail http://127.0.0.1:8008/_alphorn/v1/setup")?;
    machine.run("! alphorn user list")?;

    step("the command line and a file can answer as well");
    machine.run(
        "printf 'server_name = \"first.example\"\\norganisation = \"Spital\"\\n' >answers.toml
         echo 'correct horse battery' | alphorn setup --file answers.toml --admin nina --password-stdin",
    )?;
    machine.wait_for_server()?;
    machine.run("alphorn user list | grep --quiet '@nina:first.example'")?;
    machine.run("alphorn doctor >findings || true; grep --quiet 'good *name *first.example' findings")?;
    machine.run("echo 'alphorn alphorn/remove-data boolean true' | debconf-set-selections")?;
    machine.run("apt-get purge --yes alphorn && test ! -e /var/lib/alphorn")?;
    Ok(())
}

fn documented_proxy(checkout: &Checkout) -> Result<String> {
    let page = checkout.read(PROXY_PAGE)?;
    let block = page.split("```").find_map(|block| block.strip_prefix("nginx"));
    Ok(block.with_context(|| format!("{PROXY_PAGE} has no example for nginx"))?.to_owned())
}

/// Lets `alphorn doctor` examine nginx with its defaults, and with the settings of the manual.
fn reverse_proxy(checkout: &Checkout, machine: &Machine, package: &Path) -> Result<()> {
    machine.copy(package, "alphorn.deb")?;
    machine.run("apt-get install --yes ./alphorn.deb && alphorn setup --server-name example.org --url http://127.0.0.1")?;
    machine.wait_for_server()?;
    let examine = |location: &str| {
        machine.run(&format!(
            "echo 'server {{ listen 80; {location} }}' >/etc/nginx/sites-enabled/default
             systemctl restart nginx
             alphorn doctor | grep ' proxy '"
        ))
    };
    step("the doctor finds what is wrong with the defaults of nginx");
    let findings = examine("location / { proxy_pass http://127.0.0.1:8008; }")?;
    for fault in ["does not send the header", "does not forward WebSockets", "buffers", "refuses files"] {
        ensure!(findings.contains(fault), "`{fault}` is missing in:\n{findings}");
    }
    step("the documented settings are good");
    let findings = examine(&documented_proxy(checkout)?)?;
    ensure!(findings.starts_with("good"), "the doctor says:\n{findings}");
    Ok(())
}

/// Follows docs/install/other-linux.md.
fn archive(machine: &Machine, archive: &Path) -> Result<()> {
    step("it is installed with the commands of the documentation");
    Package::Archive.install(machine, archive, Some("example.org"))?;
    Conversation::begin(machine)?.check()?;

    if archive.file_name().is_some_and(|name| name.to_string_lossy().contains(REHEARSAL)) {
        step("not checked in a rehearsal: that its program needs no library");
        return Ok(());
    }

    step("its program needs no library");
    machine.run("mkdir empty && cp /usr/local/bin/alphorn empty && chroot empty /alphorn --version")?;
    Ok(())
}

/// Follows docs/install/container.md.
fn container(machine: &Machine, image: &Path) -> Result<()> {
    step("it is loaded and runs without root");
    Package::Image.install(machine, image, Some("example.org"))?;
    let people = Conversation::begin(machine)?;
    let user = machine.run("stat --format %u /proc/$(podman inspect --format '{{.State.Pid}}' alphorn)")?;
    ensure!(user.trim() == "65532", "it runs as user {user}");

    step("another container continues with its data");
    machine.run("podman rm --force alphorn")?;
    machine.run(&run_container("--detach --name alphorn", "serve"))?;
    people.check()
}

/// Two people who talk, and what they must find again.
struct Conversation<'a> {
    machine: &'a Machine,
    reader: Client<'a>,
    room: String,
}

impl<'a> Conversation<'a> {
    const MESSAGE: &'static str = "Grüezi";

    /// Creates an administrator and a registration token, with which a second person registers and sends a message.
    fn begin(machine: &'a Machine) -> Result<Self> {
        machine.wait_for_server()?;
        let password = "correct horse battery";
        machine.run(&format!("echo '{password}' | alphorn user add anna --admin --password-stdin"))?;
        let token = machine.run("alphorn token add --uses 1")?;
        let reader = Client::sign_in(machine, "anna", password)?;
        let writer = Client::register(machine, "ben", password, token.trim())?;
        let room = reader.create_room(writer.user_id())?;
        writer.join(&room)?;
        writer.send(&room, Self::MESSAGE)?;
        Ok(Self { machine, reader, room })
    }

    /// Reads the message with the session of the beginning.
    fn check(&self) -> Result<()> {
        self.check_on(self.machine)
    }

    /// Reads the message on another machine of a cluster.
    fn check_on(&self, machine: &Machine) -> Result<()> {
        machine.wait_for_server()?;
        let messages = self.reader.on(machine).messages(&self.room)?;
        ensure!(messages == [Self::MESSAGE], "the room contains {messages:?}");
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_manual_has_the_settings_that_the_proxy_test_reads() {
        assert!(documented_proxy(&Checkout::find().unwrap()).unwrap().contains("proxy_pass"));
    }
}
