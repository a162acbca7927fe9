import { expect, test } from "vitest";
import { isWeak } from "../src/model/passwordStrength.ts";

test("common, patterned and personal passwords are weak, and a few unrelated words are not", () => {
    const weak = [
        "password1234",
        "P@ssw0rd2026!",
        "qwertzuiop123",
        "Sommer2026!",
        "aaaaaaaaaaaaaaaaaaaa",
        "Willkommen123",
        "12345678901234",
        "Anna.Zgraggen1985",
        "passwordpassword",
    ];
    const strong = ["correct horse battery", "Gurke Velo Mond", "anna-in-the-alps", "k7Qm-x2Vd-9pLw"];
    expect([...weak, ...strong].filter((password) => isWeak(password, ["anna.zgraggen"]))).toEqual(weak);
});
