//! The services that the journal uses: a timestamp authority, and an S3 server that only claims Object Lock.

use std::{
    collections::HashMap,
    io::{self, BufRead as _, BufReader, Read as _, Write as _},
    net::{TcpListener, TcpStream},
    path::{Path, PathBuf},
    process::Command,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
};

use tempfile::TempDir;

/// The request line with the headers, and the body.
fn receive(stream: &TcpStream) -> io::Result<(String, Vec<u8>)> {
    let (mut reader, mut head) = (BufReader::new(stream), String::new());
    while reader.read_line(&mut head)? > 2 {}
    let length = head.lines().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
    let mut body = vec![0; length.unwrap_or(0)];
    reader.read_exact(&mut body)?;
    Ok((head, body))
}

/// Serves HTTP until the tests end, and returns the URL.
fn serve(mut respond: impl FnMut(&str, Vec<u8>) -> (u16, Vec<u8>) + Send + 'static) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let Ok((head, body)) = receive(&stream) else { continue };
            let (status, body) = respond(&head, body);
            let start =
                format!("HTTP/1.1 {status} \r\nconnection: close\r\ncontent-length: {}\r\n\r\n", body.len());
            drop(stream.write_all(&[start.into_bytes(), body].concat()));
        }
    });
    url
}

/// Returns the URL of a bucket that says that it has Object Lock, and deletes everything on request. It answers its first
/// write with a conflict, as S3 does when conditional writes meet.
pub(super) fn bucket_without_locks(replaces_objects: bool) -> String {
    let mut objects: HashMap<String, Vec<u8>> = HashMap::new();
    let mut has_conflict = true;
    let url = serve(move |head, body| {
        let mut words = head.split([' ', '?']);
        let (method, name) = (words.next().unwrap_or_default(), words.next().unwrap_or_default().to_owned());
        let must_be_new = head.contains("\nif-none-match: *") && !replaces_objects;
        match (method, objects.get(&name).cloned()) {
            ("GET", _) if head.contains("object-lock=") => (200, b"<ObjectLockEnabled>Enabled</".to_vec()),
            ("GET", _) if head.contains("list-type=") => {
                (200, b"<ListBucketResult></ListBucketResult>".to_vec())
            }
            ("PUT", _) if std::mem::take(&mut has_conflict) => (409, Vec::new()),
            ("PUT", Some(_)) if must_be_new => (412, Vec::new()),
            ("PUT", _) => {
                objects.insert(name, body);
                (200, Vec::new())
            }
            ("DELETE", _) => {
                objects.remove(&name);
                (204, Vec::new())
            }
            ("GET", Some(content)) => (200, content),
            (_, found) => (if found.is_some() { 200 } else { 404 }, Vec::new()),
        }
    });
    format!("{url}/bucket")
}

/// Times have fractions of a second, as those of many authorities do.
const CONFIGURATION: &str = "[tsa]\ndefault_tsa = own\n[own]\nserial = serial\nsigner_cert = authority.pem\n\
    signer_key = key.pem\nsigner_digest = sha256\ndefault_policy = 1.2.3.4\ndigests = sha256\n\
    clock_precision_digits = 3\ness_cert_id_alg = sha256\n";

fn openssl(folder: &Path, command: &str) -> bool {
    let output = Command::new("openssl").args(command.split(' ')).current_dir(folder).output();
    output.is_ok_and(|output| output.status.success())
}

/// A timestamp authority that `openssl ts` runs. It is away at first.
pub(crate) struct Authority {
    pub(crate) url: String,
    folder: TempDir,
    is_open: Arc<AtomicBool>,
}

impl Authority {
    pub(crate) fn start() -> Self {
        let (folder, is_open) = (tempfile::tempdir().unwrap(), Arc::new(AtomicBool::new(false)));
        let (path, answers) = (folder.path().to_owned(), Arc::clone(&is_open));
        std::fs::write(path.join("tsa.conf"), CONFIGURATION).unwrap();
        let create = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=Authority \
                      -addext extendedKeyUsage=critical,timeStamping -keyout key.pem -out authority.pem";
        assert!(openssl(&path, create), "openssl could not create a certificate");
        let url = serve(move |_, request| {
            let is_done = answers.load(Ordering::SeqCst)
                && std::fs::write(path.join("request"), request).is_ok()
                && openssl(&path, "ts -reply -config tsa.conf -queryfile request -out response");
            let response = std::fs::read(path.join("response")).ok().filter(|_| is_done);
            response.map_or((503, Vec::new()), |response| (200, response))
        });
        Self { url, folder, is_open }
    }

    pub(crate) fn open(&self) {
        self.is_open.store(true, Ordering::SeqCst);
    }

    pub(crate) fn certificate(&self) -> PathBuf {
        self.folder.path().join("authority.pem")
    }
}
