//! The last step of the installer. That runs as the system, without a screen, so a temporary task of the Task Scheduler starts the
//! program for those who are signed in, with their own rights.

use std::{fs, io, os::windows::process::CommandExt as _, path::Path, process::Command, time::Duration};

const TASK_NAME: &str = "Start Alphorn";
const USERS_GROUP: &str = "S-1-5-32-545";
const CREATE_NO_WINDOW: u32 = 0x0800_0000;
/// `schtasks /run` returns before the task has started. Deleting it afterwards leaves the program running.
const START_TIME: Duration = Duration::from_secs(5);

/// By default, a task has a low priority, needs mains power, and is ended after three days.
fn definition(program: &Path) -> String {
    let program = program.to_string_lossy().replace('&', "&amp;");
    format!(
        r#"<?xml version="1.0" encoding="UTF-16"?>
<Task version="1.2" xmlns="http://schemas.microsoft.com/windows/2004/02/mit/task">
  <Principals>
    <Principal id="Users"><GroupId>{USERS_GROUP}</GroupId><RunLevel>LeastPrivilege</RunLevel></Principal>
  </Principals>
  <Settings>
    <MultipleInstancesPolicy>Parallel</MultipleInstancesPolicy>
    <DisallowStartIfOnBatteries>false</DisallowStartIfOnBatteries>
    <StopIfGoingOnBatteries>false</StopIfGoingOnBatteries>
    <ExecutionTimeLimit>PT0S</ExecutionTimeLimit>
    <Priority>4</Priority>
  </Settings>
  <Actions Context="Users">
    <Exec><Command>"{program}"</Command><Arguments>--background</Arguments></Exec>
  </Actions>
</Task>"#
    )
}

fn schtasks(verb: &str, options: &[&str]) -> io::Result<()> {
    let system = winsafe::GetSystemDirectory().map_err(io::Error::other)?;
    let status = Command::new(Path::new(&system).join("schtasks.exe"))
        .args([verb, "/tn", TASK_NAME])
        .args(options)
        .creation_flags(CREATE_NO_WINDOW)
        .status()?;

    if status.success() { Ok(()) } else { Err(io::Error::other(format!("schtasks {verb}: {status}"))) }
}

pub fn start_in_sessions() -> io::Result<()> {
    // Unlike the folder for temporary files, that of the program is closed to other users.
    let program = std::env::current_exe()?;
    let file = program.with_file_name("start.xml");
    let text = format!("\u{feff}{}", definition(&program));
    fs::write(&file, Vec::from_iter(text.encode_utf16().flat_map(u16::to_le_bytes)))?;

    let started =
        schtasks("/create", &["/f", "/xml", &file.to_string_lossy()]).and_then(|()| schtasks("/run", &[]));
    std::thread::sleep(START_TIME);

    started.and(schtasks("/delete", &["/f"])).and(fs::remove_file(file))
}
