//! `alphorn case deliver`: sends the e-mails of an export to another archive, and keeps a receipt for each.

use std::collections::HashSet;
use std::fs;
use std::fs::{File, OpenOptions};
use std::io::{BufRead as _, BufReader, ErrorKind, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};

use alphorn_host::output::Output;
use alphorn_mail::{MailError, Mailer, SmtpServer};
use alphorn_model::{Clock as _, SystemClock, TimestampMs};
use anyhow::{Context as _, ensure};
use serde::{Deserialize, Serialize};
use serde_json::json;
use sha2::{Digest as _, Sha256};

use crate::cli::{DeliverOptions, read, read_trust, tell};
use crate::{Views, one_line};

/// A line of the file of receipts: a mail server has accepted an e-mail.
#[derive(Serialize, Deserialize)]
struct Receipt {
    file: String,
    sha256: String,
    to: String,
    server: String,
    time_ms: TimestampMs,
    reply: String,
}

/// The file of receipts.
struct Receipts {
    file: File,
    /// The hashes of the e-mails that this archive accepted before this run.
    earlier: HashSet<String>,
}

impl Receipts {
    /// Opens or creates the file. A line that a crash has cut off does not count, so its e-mail is sent again.
    fn open(options: &DeliverOptions) -> anyhow::Result<Self> {
        let mut file =
            OpenOptions::new().read(true).append(true).create(true).mode(0o600).open(&options.receipts)?;
        file.try_lock().context("another delivery uses it")?;
        let (mut earlier, mut line, mut is_complete) = (HashSet::new(), Vec::new(), true);
        let mut reader = BufReader::new(&file);
        while reader.read_until(b'\n', &mut line)? > 0 {
            let receipt = serde_json::from_slice::<Receipt>(&line).ok();
            let own = receipt.filter(|receipt| receipt.to == options.to && receipt.server == options.server);
            earlier.extend(own.map(|receipt| receipt.sha256));
            is_complete = line.ends_with(b"\n");
            line.clear();
        }
        if !is_complete {
            file.write_all(b"\n")?;
        }
        Ok(Self { file, earlier })
    }

    fn add(&mut self, receipt: &Receipt) -> anyhow::Result<()> {
        self.file.write_all((serde_json::to_string(receipt)? + "\n").as_bytes())?;
        Ok(self.file.sync_data()?)
    }
}

/// Returns the e-mails of an export, in the order of their names.
fn mail_files(export: &Path) -> anyhow::Result<Vec<PathBuf>> {
    let entries = match fs::read_dir(export.join("eml")) {
        // Some programs leave out empty folders when they copy.
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
        entries => entries?,
    };
    let mut files = entries.map(|entry| entry.map(|entry| entry.path())).collect::<Result<Vec<_>, _>>()?;
    files.sort();
    Ok(files)
}

fn mailer(options: &DeliverOptions) -> anyhow::Result<Mailer> {
    let password = options.password_file.as_deref().map(read).transpose()?;
    let password =
        password.map(|bytes| String::from_utf8_lossy(&bytes).trim_end_matches(['\r', '\n']).to_owned());
    Ok(Mailer::new(SmtpServer {
        host: options.server.clone(),
        port: options.port,
        encryption: options.encryption.into(),
        credentials: options.user.clone().zip(password),
        oauth: None,
        trusted_ca: options.ca_file.as_deref().map(read).transpose()?.map(|pem| pem.to_vec()),
        sender: options.from.clone(),
        base_url: String::new(),
    })?)
}

/// Sends the e-mails that have no receipt, and returns how many the mail server has accepted. It continues after an e-mail
/// that is refused, and stops if the mail server fails.
async fn send(
    options: &DeliverOptions,
    missing: &[(PathBuf, String)],
    receipts: &mut Receipts,
) -> anyhow::Result<usize> {
    let (mailer, mut accepted) = (mailer(options)?, 0);
    mailer.check_connection().await?;
    for (path, sha256) in missing {
        let file = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        match Box::pin(mailer.forward(&options.to, &fs::read(path)?)).await {
            Ok(reply) => {
                let (sha256, to, server) = (sha256.clone(), options.to.clone(), options.server.clone());
                let receipt = Receipt { file, sha256, to, server, time_ms: SystemClock.now_ms(), reply };
                receipts.add(&receipt).context("cannot write a receipt")?;
                accepted += 1;
            }
            Err(MailError::Settings(reason)) => anyhow::bail!(reason),
            Err(error) => {
                tell(&format!("{file}: {}\n", one_line(&error.to_string())))?;
                if matches!(error, MailError::Unavailable(_)) {
                    break;
                }
            }
        }
    }
    Ok(accepted)
}

/// The export is verified first, so that the count of receipts refers to the whole case.
pub(super) fn deliver(output: Output, options: &DeliverOptions) -> anyhow::Result<()> {
    crate::verify(&options.dir, &read_trust(&options.trust)?, Views::Compare)
        .context("the export is not valid")?;
    let mut receipts =
        Receipts::open(options).with_context(|| format!("cannot use {}", options.receipts.display()))?;
    let (files, mut missing) = (mail_files(&options.dir)?, Vec::new());
    let mails = files.len();
    for path in files {
        let sha256 = hex::encode(Sha256::digest(fs::read(&path)?));
        if !receipts.earlier.contains(&sha256) {
            missing.push((path, sha256));
        }
    }
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let sent =
        if missing.is_empty() { 0 } else { runtime.block_on(send(options, &missing, &mut receipts))? };
    let count = mails - missing.len() + sent;
    output.print(&json!({ "mails": mails, "receipts": count, "sent": sent }), |_| {
        format!("E-mails:      {mails}\nReceipts:     {count}, of which {sent} are new\n")
    })?;
    ensure!(
        count == mails,
        "{} of {mails} e-mails have no receipt: run the command again to send them",
        mails - count
    );
    Ok(())
}
