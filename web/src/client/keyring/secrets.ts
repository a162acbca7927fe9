/**
 * The secret keys that the master key opens: those of cross-signing, and those of the key backups.
 *
 * Another app can replace the backup or the whole identity, and knows nothing of the keyring. So nothing here is overwritten: the key of a
 * replaced backup stays in a list, and what an earlier master key has sealed stays next to the current secrets. A device that can open
 * them reads the earlier backups, which the server keeps for a while, and merges them into the current one.
 */
import type { MatrixClient } from "matrix-js-sdk";
import type { KeyBackupInfo } from "matrix-js-sdk/lib/crypto-api/index.js";
import { fromBase64 } from "../bytes.ts";
import { importBackup } from "../encryption/backupImport.ts";
import { toFailure } from "../failures.ts";
import { flushKeyBackup } from "../sdk/crypto.ts";
import type { Secrets } from "../sdk/identities.ts";
import { cryptoOf } from "../sdk/internals.ts";
import { seal, unseal, type Sealed } from "./locks.ts";
import * as storage from "./storage.ts";

const EARLIER_BACKUPS_MAX = 10;
const EARLIER_IDENTITIES_MAX = 5;

type Backup = NonNullable<Secrets["backup"]> & { merged?: boolean };

type StoredSecrets = Secrets & {
    earlier?: Backup[];
};

interface Content {
    encrypted: { master: Sealed; earlier?: Sealed[] };
}

export class SealedSecrets {
    /** Master keys that a lock has given, and that may be those of earlier identities. */
    readonly #opened = new Set<string>();
    /** The backups whose keys are known, by version. */
    readonly #backups = new Map<string, Backup>();
    readonly #imported = new Set<string>();

    constructor(private readonly client: MatrixClient) {}

    remember(masterKey: string): void {
        this.#opened.add(masterKey);
    }

    async open(masterKey: string): Promise<Secrets | null> {
        this.remember(masterKey);
        return (await this.#find(await this.#read(), masterKey))?.secrets ?? null;
    }

    /** Takes the key of the key backup from the account data, or puts the secret keys there. */
    async exchange(masterKey: string): Promise<void> {
        const crypto = cryptoOf(this.client);
        const [all, own, info]: [Sealed[], Secrets, KeyBackupInfo | null] = await Promise.all([
            this.#read(),
            crypto.exportSecretsBundle!(),
            crypto.getKeyBackupInfo(),
        ]);
        const stored = await this.#find(all, masterKey);
        for (const opened of this.#opened) await this.#find(all, opened);
        if (own.backup) this.#note(own.backup);
        this.remember(masterKey);

        const current = this.#backups.get(info?.version ?? "");
        if (current && current.backup_version !== own.backup?.backup_version) {
            await crypto.storeSessionBackupPrivateKey(fromBase64(current.key), current.backup_version);
            await crypto.checkKeyBackupAndEnable();
        }

        const backup = current ? { ...current, merged: undefined } : stored?.secrets.backup;
        const earlier = [...this.#backups.values()]
            .filter((one) => one.backup_version !== backup?.backup_version)
            .sort((a, b) => Number(a.backup_version) - Number(b.backup_version))
            .slice(-EARLIER_BACKUPS_MAX);
        const text = JSON.stringify({
            cross_signing: own.cross_signing,
            backup,
            earlier: earlier.length > 0 ? earlier : undefined,
        });
        if (text === JSON.stringify(stored?.secrets) && stored?.sealed === all[0]) return;

        const others = all.filter((one) => one !== stored?.sealed).slice(0, EARLIER_IDENTITIES_MAX);
        const encrypted = { master: await seal(text, masterKey, "secrets"), earlier: others };
        await storage.write(this.client, "secrets", { encrypted });
    }

    /** Imports the keys of earlier backups. Returns true if they are now in the current one, which `exchange` then records. */
    async readEarlierBackups(): Promise<boolean> {
        const crypto = cryptoOf(this.client);
        const info = await crypto.getKeyBackupInfo();
        const trust = info && (await crypto.isKeyBackupTrusted(info));
        const current = trust?.matchesDecryptionKey ? await crypto.getActiveSessionBackupVersion() : null;
        const waiting = [...this.#backups.values()].filter((one) => !one.merged && one.backup_version !== current);

        for (const { backup_version: version, key } of waiting) {
            if (this.#imported.has(version)) continue;
            await importBackup(this.client, version, fromBase64(key)).catch((error: unknown) => {
                if (toFailure(error).kind !== "not-found") throw error;
            });
            this.#imported.add(version);
        }
        if (current === null || waiting.length === 0) return false;

        await flushKeyBackup(this.client);
        for (const backup of waiting) this.#note({ ...backup, merged: true });
        return true;
    }

    /** The newest first. */
    async #read(): Promise<Sealed[]> {
        const { encrypted } = await storage.read<Content>(this.client, "secrets");
        return [encrypted?.master ?? [], encrypted?.earlier ?? []].flat();
    }

    async #find(all: readonly Sealed[], masterKey: string): Promise<{ sealed: Sealed; secrets: StoredSecrets } | null> {
        for (const sealed of all) {
            const text = await unseal(sealed, masterKey, "secrets");
            if (!text) continue;

            const secrets = JSON.parse(text) as StoredSecrets;
            for (const backup of [secrets.backup ?? [], secrets.earlier ?? []].flat()) this.#note(backup);
            return { sealed, secrets };
        }
        return null;
    }

    #note(backup: Backup): void {
        if (!this.#backups.get(backup.backup_version)?.merged) this.#backups.set(backup.backup_version, backup);
    }
}
