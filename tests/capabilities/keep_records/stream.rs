//! Reads the log of a cluster from its NATS server, without any code of Alphorn.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpStream;
use std::time::Duration;

use alphorn_tests::{Server, nats};
use base64::{Engine as _, engine::general_purpose::STANDARD};
use serde_json::{Value, json};

/// The code with which JetStream says that no further message exists.
const NO_MESSAGE: u64 = 10_037;

fn connect(server: &Server) -> BufReader<TcpStream> {
    let config = std::fs::read_to_string(server.config_file()).unwrap();
    let address = config.split("nats://").nth(1).unwrap().split(['"', '\'']).next().unwrap();
    let mut connection = TcpStream::connect(address).unwrap();
    connection.set_read_timeout(Some(Duration::from_secs(60))).unwrap();
    let hello = json!({ "verbose": false, "user": nats::USER, "pass": nats::PASSWORD });
    connection.write_all(format!("CONNECT {hello}\r\nSUB _INBOX.test 1\r\n").as_bytes()).unwrap();
    BufReader::new(connection)
}

fn request(connection: &mut BufReader<TcpStream>, subject: &str, body: &str) -> Value {
    let publish = format!("PUB {subject} _INBOX.test {}\r\n{body}\r\n", body.len());
    connection.get_mut().write_all(publish.as_bytes()).unwrap();
    loop {
        let mut line = String::new();
        assert!(connection.read_line(&mut line).unwrap() > 0 && !line.starts_with("-ERR"), "NATS: {line}");
        if line.starts_with("PING") {
            connection.get_mut().write_all(b"PONG\r\n").unwrap();
        } else if line.starts_with('{') {
            return serde_json::from_str(&line).unwrap();
        }
    }
}

/// Returns all records that the stream of a server's cluster has, as one text.
pub(super) fn records(server: &Server) -> String {
    let subject = format!("$JS.API.STREAM.MSG.GET.ALPHORN_{}", server.cluster_name().unwrap());
    let (mut connection, mut text, mut next) = (connect(server), String::new(), 1);
    loop {
        let query = json!({ "seq": next, "next_by_subj": "alphorn.>" }).to_string();
        let response = request(&mut connection, &subject, &query);
        let Some(seq) = response["message"]["seq"].as_u64() else {
            assert_eq!(response["error"]["err_code"], NO_MESSAGE, "{response}");
            return text;
        };
        let data = STANDARD.decode(response["message"]["data"].as_str().unwrap_or_default()).unwrap();
        text.push_str(&String::from_utf8_lossy(&data));
        next = seq + 1;
    }
}
