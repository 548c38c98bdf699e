/** Keeps the local authority and the domain's certificate on this node's disk, and gets them from other nodes. */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import * as z from 'zod';
import type { Secrets } from '#agent/features/security/secrets/contract.ts';
import { AUTHORITY_SECRET, DNS_SECRET } from './public/https.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import type { FeatureStore } from '#agent/platform/store/store.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { SECOND } from '#core/time/time.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import type { Directory } from './directory.ts';
import {
  type KeyBundle,
  keyBundle,
  type KeyKind,
  keyKind,
  type RenewalRecord,
  renewalRecord,
} from './https-records.ts';

export const NOT_VERIFIED = 'only a verified node gets its key';
const FETCH_MS_MAX = 3 * SECOND;

export interface HeldKey extends KeyBundle {
  readonly certificate: X509Certificate;
}

export class MeshKeys {
  /** Why this node lacks the newest key of a kind. */
  readonly failures = new Map<KeyKind, string>();
  /** The renewal state of each renewing node, under the key `NODE/renewal`. */
  readonly renewals: FeatureStore<RenewalRecord>;
  /** The fingerprint of each key that a node has shared, under the key `GIVER/shared/KIND/RECEIVER`. */
  readonly #shared: FeatureStore<string>;
  readonly #platform: Platform;
  readonly #directory: Directory;
  readonly #secrets: Secrets;
  readonly #held = new Map<KeyKind, HeldKey>();
  readonly #unsaved = new Set<KeyKind>();

  constructor(platform: Platform, directory: Directory, secrets: Secrets) {
    this.#platform = platform;
    this.#directory = directory;
    this.#secrets = secrets;
    this.renewals = platform.store.at('nodes/', renewalRecord);
    this.#shared = platform.store.at('nodes/', z.string());
    for (const kind of keyKind.options) {
      const { value } = this.#file(kind).readJson((json) => opened(keyBundle.parse(json)));
      if (value !== undefined) this.#held.set(kind, value);
    }
  }

  /** Returns this node's key of a kind, or undefined unless it fits the present settings. */
  get(kind: KeyKind): HeldKey | undefined {
    const held = this.#held.get(kind);
    const { authority, domain } = this.#directory;
    if (kind === 'local') return held?.certificate.fingerprint256 === authority?.fingerprint256 ? held : undefined;
    return domain !== undefined && held?.certificate.checkHost(`any.${domain.value.domain}`) !== undefined
      ? held
      : undefined;
  }

  /**
   * Uses a new key, and marks it for saving. The key is in use even if the disk refuses it, so a full disk causes no
   * further orders.
   */
  set(kind: KeyKind, bundle: KeyBundle): void {
    this.#held.set(kind, opened(bundle));
    this.#unsaved.add(kind);
  }

  /**
   * Returns the members that can read the DNS token, with their renewal records. Only their records count, so no other
   * member can offer a certificate.
   */
  renewers(): readonly { readonly node: string; readonly record: RenewalRecord | undefined }[] {
    return this.#secrets
      .readers(DNS_SECRET)
      .filter((node) => this.#platform.members.get(node) !== undefined && !isRemote(this.#platform.members.get(node)))
      .map((node) => ({ node, record: this.renewals.local.list(`${node}/renewal`).entries[0]?.value }));
  }

  newestIssued(): RenewalRecord['issued'] {
    const all = this.renewers().flatMap(({ record }) => record?.issued ?? []);
    return all.sort((a, b) => b.generation - a.generation)[0];
  }

  /** Returns the addresses that any present or former renewing node has written to the DNS record. */
  recordedAddresses(): readonly string[] {
    const keys = this.#platform.store.local.list('nodes/').entries.filter(({ key }) => key.endsWith('/renewal'));
    return keys.flatMap(({ value }) => renewalRecord.safeParse(value).data?.addresses ?? []);
  }

  /**
   * Returns a key for another node, or null if this node lacks that key. Records the receiver first, so that a later
   * ban of it can be reported.
   */
  async share(kind: KeyKind, fingerprint: string, receiver: string): Promise<KeyBundle | null> {
    const held = this.get(kind);
    if (held?.certificate.fingerprint256 !== fingerprint) return null;
    const key = `${this.#platform.members.self().aid}/shared/${kind}/${receiver}`;
    if (this.#shared.local.get(key)?.value !== fingerprint) await this.#shared.put(key, fingerprint);
    return keyBundle.parse(held);
  }

  /** The nodes that gave or received the present key. */
  holdersOf(kind: KeyKind): readonly string[] {
    const fingerprint = this.get(kind)?.certificate.fingerprint256;
    return this.#platform.members
      .list()
      .flatMap(({ aid }) => this.#shared.local.list(`${aid}/shared/${kind}/`).entries)
      .filter(({ value }) => value === fingerprint)
      .flatMap(({ key }) => [key.split('/')[0] ?? '', key.split('/')[3] ?? '']);
  }

  /**
   * Returns how the present key is exposed, if a node that has it has since been banned or marked as a remote device.
   */
  exposureOf(kind: KeyKind): 'a banned node' | 'a remote device' | undefined {
    const { members, node } = this.#platform;
    const holders = this.holdersOf(kind);
    if (holders.some((aid) => node.credentials.removal(aid) === 'bar')) return 'a banned node';
    return holders.some((aid) => isRemote(members.get(aid))) ? 'a remote device' : undefined;
  }

  /** Gets the keys that this node lacks, and deletes those that were turned off. */
  async fetch(): Promise<void> {
    if (isRemote(this.#platform.members.self())) {
      for (const kind of keyKind.options) this.#drop(kind);
      return;
    }
    const { authority, domain } = this.#directory;
    if (authority === undefined) this.#drop('local');
    else if (this.get('local') === undefined) await this.#fetch('local', authority.fingerprint256, 0);

    const newest = this.newestIssued();
    if (domain === undefined) this.#drop('domain');
    else if (newest !== undefined && newest.generation > (this.get('domain')?.generation ?? 0))
      await this.#fetch('domain', newest.fingerprint, newest.generation);
  }

  save(): void {
    for (const [kind, held] of this.#held) {
      if (this.#unsaved.has(kind)) this.#file(kind).writeJson(keyBundle.parse(held));
      this.#unsaved.delete(kind);
    }
  }

  async #fetch(kind: KeyKind, fingerprint: string, generation: number): Promise<void> {
    const { members, rpc } = this.#platform;
    const readers = this.#secrets.readers(kind === 'local' ? AUTHORITY_SECRET : DNS_SECRET);
    const proxies = this.#directory.online().flatMap(({ node, keys }) => (keys.includes(kind) ? [node] : []));
    const sources = members.online().filter(({ aid }) => readers.includes(aid) || proxies.includes(aid));
    let failure = 'no online node has its key';
    // A request without the right would count against this node.
    const mayAsk = members.self().access?.rights.work === true;
    if (!mayAsk) failure = NOT_VERIFIED;
    for (const { aid, self } of sources.sort((a, b) => Number(b.self) - Number(a.self))) {
      if (self ? kind !== 'local' : !mayAsk) continue;
      try {
        const bundle = self
          ? { pem: await this.#secrets.read(AUTHORITY_SECRET, 'name https', { allowStale: true }), order: '' }
          : await rpc.call(aid, 'ingress.key', { kind, fingerprint }, { timeoutMs: FETCH_MS_MAX });
        if (bundle === null || new X509Certificate(bundle.pem).fingerprint256 !== fingerprint) continue;
        // This node may have got a newer key in the meantime.
        if (generation >= (this.get(kind)?.generation ?? 0)) this.set(kind, { ...bundle, generation });
        this.failures.delete(kind);
        return;
      } catch (error) {
        failure = messageOf(error);
      }
    }
    this.failures.set(kind, failure);
  }

  #drop(kind: KeyKind): void {
    this.failures.delete(kind);
    if (this.#held.delete(kind)) this.#file(kind).remove();
  }

  #file(kind: KeyKind): StateFile {
    return this.#platform.state.file({ name: `${kind}-key.json`, isCache: true });
  }
}

function opened(bundle: KeyBundle): HeldKey {
  const certificate = new X509Certificate(bundle.pem);
  if (!certificate.checkPrivateKey(createPrivateKey(bundle.pem)))
    throw new Error('the key does not fit the certificate');
  return { ...bundle, certificate };
}
