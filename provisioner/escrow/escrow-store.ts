/**
 * Stores next keys in escrow on this machine: one file per identity in the user's data folder, readable only by the
 * user. A file holds the output of `robonet identity export-next` and the host that it came from. It is all that is
 * needed to recover the identity of a lost node, so it is only ever replaced as a whole, and never by an older key.
 */
import { readdirSync } from 'node:fs';
import { hostname } from 'node:os';
import { isAbsolute, join } from 'node:path';
import { textOf, utf8 } from '#core/bytes/bytes.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { createNodeCrypto } from '#core/node/crypto.ts';
import { ensureDirectory, readWholeFile, replaceFile } from '#core/node/disk.ts';
import { nearest } from '#core/terminal/suggest.ts';
import {
  IDENTITY_DOCUMENT_CHARACTERS_MAX,
  type IdentityDocument,
  readIdentityDocument,
} from '#mesh/hcth/identity-document.ts';
import { homeFolder } from '#provisioner/os/account.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { jsonOf } from '#core/bytes/json.ts';

/**
 * The contents of an escrow file: the identity document with its next key, and where and when the key was collected.
 */
export interface EscrowFile extends IdentityDocument {
  readonly nextKey: string;
  /** The host that the key came from, as it was named on the command line. */
  readonly host: string;
  /** The SSH destination at which the host was reached, if the file records it. */
  readonly destination?: string | undefined;
  /** When the key was stored, in milliseconds since 1970 on this machine's clock. */
  readonly escrowedAt: number;
}

/** One escrow file: its contents, or why it is damaged. */
export type EscrowEntry =
  | { readonly kind: 'escrow'; readonly path: string; readonly file: EscrowFile }
  | { readonly kind: 'damaged'; readonly path: string; readonly why: string };

/** Returns the text that a node records as the location of its escrowed key. */
export function escrowPlace(): string {
  return `provision on ${hostname()}`;
}

/** Returns the escrow folder: `$XDG_DATA_HOME/robonet/escrow`, by default below `~/.local/share`. */
export function escrowFolder(env: Readonly<Record<string, string | undefined>>): string {
  const data = env['XDG_DATA_HOME'];
  const base = data !== undefined && isAbsolute(data) ? data : join(homeFolder(env), '.local', 'share');
  return join(base, 'robonet', 'escrow');
}

/** The current names of the mesh's nodes, by identity. */
export type PresentNames = ReadonlyMap<string, string>;

export class EscrowStore {
  readonly folder: string;
  readonly #present: PresentNames;
  readonly #crypto = createNodeCrypto();

  /** A file holds the name that its node had when the key was collected. `present` overrides it. */
  constructor(folder: string, present: PresentNames = new Map()) {
    this.folder = folder;
    this.#present = present;
  }

  /** Returns all escrow files, sorted by node name. */
  list(): readonly EscrowEntry[] {
    return this.#entries()
      .map((entry) => (entry.kind === 'escrow' ? { ...entry, file: this.#renamed(entry.file) } : entry))
      .sort((a, b) => (labelOf(a) < labelOf(b) ? -1 : 1));
  }

  /** Finds a file by name, host, fingerprint or identity. */
  find(typed: string): EscrowFile & { readonly path: string } {
    const found = this.#matching(typed);
    const [entry, second] = found;
    if (entry !== undefined && second === undefined) return { ...this.#renamed(entry.file), path: entry.path };
    if (second !== undefined)
      throw new Fault(
        ERROR_CODE.keyNotInEscrow,
        `${String(found.length)} identities have the name '${typed}'; use a fingerprint`,
      );
    const known = this.list().flatMap((each) => (each.kind === 'escrow' ? [each.file.name] : []));
    const suggestion = nearest(typed, known);
    throw new Fault(
      ERROR_CODE.keyNotInEscrow,
      `no next key of '${typed}' is in escrow here${suggestion === undefined ? '' : ` (did you mean ${suggestion}?)`}`,
      {
        ...(this.#present.size === 0 && {
          next: 'No mesh answered, so renamed nodes have their old names here. Give a name or fingerprint from `provision escrow list`, or run `provision escrow pull HOST`.',
        }),
      },
    );
  }

  /**
   * Returns the SSH destination at which the named node was last reached. Undefined unless exactly one escrow file
   * matches.
   */
  lastReached(typed: string): { readonly destination: string; readonly fingerprint: string } | undefined {
    const [file, second] = this.#matching(typed).map((entry) => entry.file);
    if (file === undefined || second !== undefined) return undefined;
    // A scan recorded only the machine's mDNS name as the host.
    const destination =
      typeof file.destination === 'string'
        ? file.destination
        : file.host === file.name
          ? `${file.name}.local`
          : file.host;
    return { destination, fingerprint: file.fingerprint };
  }

  /**
   * Validates a host's identity document without storing it. Returns it with the digest by which the host identifies
   * the next key.
   */
  judge(document: unknown): {
    readonly document: IdentityDocument & { readonly nextKey: string };
    readonly digest: string;
  } {
    const read = readIdentityDocument(this.#crypto, document);
    if (typeof read === 'string') throw new Fault(ERROR_CODE.invalidEscrowData, `the host sent invalid data: ${read}`);
    const given = document as IdentityDocument;
    if (read.nextKey === null || given.nextKey === undefined)
      throw new Fault(ERROR_CODE.invalidEscrowData, 'the host sent its identity without the next key');
    const publicKey = this.#crypto.signKey(read.nextKey.seed).publicKey;
    const digest = Buffer.from(this.#crypto.sha256(publicKey)).toString('hex');
    if (digest !== Buffer.from(read.established.nextDigest).toString('hex'))
      throw new Fault(
        ERROR_CODE.invalidEscrowData,
        'the key that the host sent is not the one its identity has committed to',
      );
    return { document: { ...given, nextKey: given.nextKey }, digest };
  }

  /** Stores the document durably and reads it back. It replaces the identity's file of an earlier rotation, never that of a later one. */
  keep(
    document: IdentityDocument & { readonly nextKey: string },
    host: string,
    now: number,
    destination?: string,
  ): string {
    const path = join(this.folder, `${document.aid}.json`);
    const before = this.#names().includes(`${document.aid}.json`) ? this.#read(path) : null;
    if (before?.kind === 'escrow' && before.file.rotation > document.rotation)
      throw new Fault(
        ERROR_CODE.newerKeyInEscrow,
        `the key in escrow is for rotation ${before.file.rotation + 1}, the host's for rotation ${document.rotation + 1}`,
      );
    const file: EscrowFile = { ...document, host, destination, escrowedAt: now };
    ensureDirectory(this.folder);
    replaceFile(path, utf8(`${JSON.stringify(file, undefined, 1)}\n`));
    // Read the file back, because the host deletes its only copy once this method succeeds.
    const kept = this.#read(path);
    if (kept.kind !== 'escrow' || kept.file.nextKey !== document.nextKey)
      throw new Fault(
        ERROR_CODE.invalidEscrowData,
        `${path} does not read back as it was written: ${kept.kind === 'damaged' ? kept.why : 'it contains another key'}`,
        {
          effect: 'Nothing was deleted on the host.',
        },
      );
    return path;
  }

  /**
   * Returns the files that match a name, host, fingerprint or identity. A node's current name takes precedence, so a
   * name that has moved to another node never yields the old node's key.
   */
  #matching(typed: string): readonly { readonly path: string; readonly file: EscrowFile }[] {
    const wanted = typed.toLowerCase();
    const members = [...this.#present].flatMap(([aid, name]) => (name.toLowerCase() === wanted ? [aid] : []));
    const matches = (file: EscrowFile): boolean =>
      members.length > 0 ? members.includes(file.aid) : handles(file).includes(wanted);
    return this.#entries().flatMap((entry) => (entry.kind === 'escrow' && matches(entry.file) ? [entry] : []));
  }

  #renamed(file: EscrowFile): EscrowFile {
    return { ...file, name: this.#present.get(file.aid) ?? file.name };
  }

  #entries(): readonly EscrowEntry[] {
    return this.#names().map((name) => this.#read(join(this.folder, name)));
  }

  #names(): readonly string[] {
    try {
      return readdirSync(this.folder).filter((name) => /^rn1[a-z2-7]{52}\.json$/.test(name));
    } catch (error) {
      if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return [];
      throw new Fault(ERROR_CODE.invalidEscrowData, `${this.folder} cannot be read: ${messageOf(error)}`, {
        cause: error,
      });
    }
  }

  #read(path: string): EscrowEntry {
    const bytes = readWholeFile(path, IDENTITY_DOCUMENT_CHARACTERS_MAX * 2);
    const value = jsonOf(bytes && textOf(bytes));
    const read = readIdentityDocument(this.#crypto, value);
    if (typeof read === 'string') return { kind: 'damaged', path, why: read };
    const file = value as Partial<EscrowFile>;
    if (typeof file.nextKey !== 'string') return { kind: 'damaged', path, why: 'it contains no next key' };
    return {
      kind: 'escrow',
      path,
      file: {
        ...(file as IdentityDocument),
        nextKey: file.nextKey,
        host: String(file.host ?? '-'),
        escrowedAt: Number(file.escrowedAt ?? 0),
      },
    };
  }
}

function handles(file: EscrowFile): readonly string[] {
  return [file.name, file.host, file.fingerprint, file.aid].map((text) => text.toLowerCase());
}

function labelOf(entry: EscrowEntry): string {
  return entry.kind === 'escrow' ? entry.file.name : entry.path;
}
