//! Proofs that a dishonest server could assemble, also with the help of an officer or an approver.

use alphorn_approvals::{Trust, verify};
use alphorn_tests::Server;
use serde_json::{Value, json};

use super::bank::{Bank, Person, TEXT, content, new_key, path, payload, sha256, unsigned, with};

/// Forged proofs, each with words of the reason why it is refused.
type Forgeries = Vec<(&'static str, Value)>;

fn assemble(bank: &Bank, policy: &Value, officers: &[&Person], approvers: &[&Person]) -> Value {
    let signatures: Value =
        officers.iter().map(|one| one.sign("policy", policy)["signatures"][0].take()).collect();
    let request = bank.clerks[0].request(policy, "forged");
    let decisions: Value = approvers.iter().map(|one| one.approval(&request, &[])).collect();
    let policy = with(&unsigned(policy), "/signatures", signatures);
    json!({ "format": "alphorn-approval-1", "content": content(), "policy": policy, "request": request, "decisions": decisions })
}

fn forged_decisions(bank: &Bank, proof: &Value) -> Forgeries {
    let ([rita, anna, ben, _], request) = (&bank.clerks, &proof["request"]);
    let second = |decision| with(proof, "/decisions/1", decision);
    let by = |person: &Person| second(person.approval(request, &[]));
    let swapped = |field: &str| {
        let [one, other] = [0, 1].map(|index| format!("/decisions/{index}/signatures/0/{field}"));
        with(&with(proof, &one, proof.pointer(&other).cloned()), &other, proof.pointer(&one).cloned())
    };
    let (chain, decision) =
        ("/decisions/1/signatures/0/header/self_signing", payload(&proof["decisions"][1]));
    let unverified = by(&Person { self_signing: new_key(), device: new_key(), ..ben.clone() });
    vec![
        ("signature is not valid", swapped("signature")),
        ("device does not belong", swapped("header")),
        ("requester cannot", by(rita)),
        ("twice", by(anna)),
        ("twice", by(&Person { device: new_key(), ..anna.clone() })),
        ("does not name", by(&bank.admin)),
        ("device does not belong", by(&Person { master: new_key(), ..ben.clone() })),
        ("device does not belong", with(&unverified, chain, proof.pointer(chain).cloned())),
        ("another request", second(ben.approval(&rita.request(&bank.policy, "other"), &[]))),
        ("another purpose", second(ben.sign("request", &decision))),
        (
            "not open",
            second(
                ben.sign("decision", &with(&decision, "/signed_at", payload(request)["expires_at"].take())),
            ),
        ),
        ("declined", second(ben.refusal(request))),
        ("too few", with(proof, "/decisions", [proof["decisions"][0].clone()])),
    ]
}

fn forged_requests(bank: &Bank, proof: &Value) -> Forgeries {
    let ([rita, anna, ben, cleo], request) = (&bank.clerks, payload(&proof["request"]));
    let approved = |request: Value, approvers: [&Person; 2]| {
        with(
            &with(proof, "/decisions", approvers.map(|one| one.approval(&request, &[]))),
            "/request",
            request,
        )
    };
    let reversed = "CHF \u{202e}0001";
    let hidden = rita.sign("request", &with(&request, "/text_sha256", sha256(&(sha256("salt") + reversed))));
    let of_system = with(&with(&request, "/system", "other"), "/id", "pay.other.1");
    vec![
        ("not the one", with(proof, "/content/text", TEXT.replace("14", "94"))),
        ("salt", with(proof, "/content", json!({ "salt": sha256("salt") + &TEXT[..8], "text": TEXT[8..] }))),
        ("lacks the text", with(proof, "/content", Value::Null)),
        ("invisible", with(&approved(hidden, [anna, ben]), "/content/text", reversed)),
        (
            "this requester",
            approved(rita.sign("request", &with(&request, "/requester", cleo.id())), [rita, anna]),
        ),
        ("this requester", approved(cleo.request(&bank.policy, "1"), [anna, ben])),
        ("this requester", approved(unsigned(&of_system), [anna, ben])),
        ("one signature", approved(unsigned(&request), [anna, ben])),
        ("longer", approved(rita.sign("request", &with(&request, "/created_at", 1)), [anna, ben])),
    ]
}

fn forged_policies(bank: &Bank, proof: &Value) -> Forgeries {
    let ([olga, otto], [_, anna, ben, _]) = (&bank.officers, &bank.clerks);
    let lower = with(&bank.policy, "/groups/0/needed", 1);
    let lowered = |officers: &[&Person]| assemble(bank, &lower, officers, &[anna]);
    let enacted = |policy: Value, approvers: &[&Person]| assemble(bank, &policy, &[olga, otto], approvers);
    let twin = Person { master: anna.master.clone(), ..ben.clone() };
    let swapped = with(&lowered(&[]), "/policy", enacted(with(&lower, "/version", 2), &[])["policy"].take());
    vec![
        (
            "signature is not valid",
            with(&lowered(&[]), "/policy/signatures", proof["policy"]["signatures"].clone()),
        ),
        ("two different", lowered(&[olga])),
        ("two different", lowered(&[olga, olga])),
        ("not a trusted", lowered(&[olga, &bank.admin])),
        ("another policy", swapped),
        ("older", enacted(with(&lower, "/version", 0), &[anna])),
        ("does not list", enacted(with(&lower, "/id", "coffee"), &[anna])),
        (
            "not a trusted",
            enacted(with(&bank.policy, "/keys/2", ben.sign("key", &ben.identity())), &[anna, ben]),
        ),
        (
            "listed twice",
            enacted(with(&bank.policy, "/keys/2", olga.sign("key", &twin.identity())), &[anna, &twin]),
        ),
        ("only one group", enacted(with(&bank.sequence(), "/groups/1/members/0", anna.id()), &[anna, anna])),
        ("approve first", enacted(bank.sequence(), &[ben, anna])),
        ("not signed after", enacted(bank.sequence(), &[anna, ben])),
    ]
}

/// Changes a random bit in every 41st byte, or with `ALPHORN_EVERY_BYTE` in all of them, one at a time.
fn assert_flips_are_refused(bank: &Bank, proof: &Value) {
    let (text, trust) = (proof.to_string(), Trust::parse(bank.trust().as_bytes()).unwrap());
    verify(text.as_bytes(), &trust).unwrap();
    let step = if std::env::var_os("ALPHORN_EVERY_BYTE").is_some() { 1 } else { 41 };
    let flip = |index: usize| {
        let (mut bytes, bit) = (text.clone().into_bytes(), rand::random_range(0..7));
        bytes[index] ^= 1 << bit;
        assert!(verify(&bytes, &trust).is_err(), "byte {index}, bit {bit} of {text}");
        bank.file(&format!("{index}-{bit}"), bytes)
    };
    let files: Vec<_> = (rand::random_range(0..step)..text.len()).step_by(step).map(flip).collect();
    for (line, file) in bank.python(&files).iter().zip(&files) {
        assert!(line.starts_with("refused"), "{file:?} of {text}");
    }
    println!("{} changed bytes were refused", files.len());
}

#[tokio::test]
async fn both_verifiers_refuse_forged_proofs() {
    let mut server = Server::start().await;
    let bank = Bank::open(&server).await;
    let [rita, anna, ben, _] = &bank.clerks;
    let request = rita.request(&bank.policy, "1");
    rita.ask(&request).await.expect_ok();
    anna.approve(&request).await.expect_ok();
    ben.approve(&request).await.expect_ok();
    let proof = with(&rita.user.get(&path(&request)).await.expect_ok()["proof"], "/content", content());
    server.kill();
    bank.assert_valid(&server, &proof);
    bank.assert_valid(&server, &assemble(&bank, &bank.policy, &bank.officers.each_ref(), &[anna, ben]));

    let forgeries =
        [forged_decisions, forged_requests, forged_policies].map(|forge| forge(&bank, &proof)).concat();
    let files = forgeries
        .iter()
        .enumerate()
        .map(|(index, (_, proof))| bank.file(&index.to_string(), proof.to_string()));
    let (files, mut missed) = (files.collect::<Vec<_>>(), Vec::new());
    for ((line, file), (reason, _)) in bank.python(&files).iter().zip(&files).zip(&forgeries) {
        let error = bank.command(&server, file, &[]);
        if !line.starts_with("refused") || !error.as_ref().is_some_and(|error| error.contains(reason)) {
            missed.push(format!("expected `{reason}`: {error:?}, {line}"));
        }
    }
    assert!(missed.is_empty(), "{missed:#?}");
    assert_flips_are_refused(&bank, &proof);
}
