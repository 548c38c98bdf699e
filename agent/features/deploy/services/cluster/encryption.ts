/** Keeps the values and files of each app encrypted for its nodes (docs/internals/services.md#encryption). */
import type { DataKey, DataKeys } from '#agent/features/security/secrets/contract.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { isRemote, mayRunOwn } from '#agent/platform/peers/remote.ts';
import { CONTAINERS_SKILL } from '#agent/platform/workloads/containers.ts';
import { type Fault, ignoreFault } from '#core/errors/fault.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import { bundlesOf } from '../public/containers.ts';
import { refused } from '../public/errors.ts';
import { decryptSpec, isSameButForScale, SEALING_VERSION, withCiphertext } from '../public/sealed-spec.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { versionOf } from '../public/versions.ts';
import type { Records, Sealing } from '../records/records.ts';
import { loadFiles, saveFiles } from '../records/sealed-files.ts';
import { isConfirmedByOwner } from './confirmed.ts';
import { isSelected, matches } from './nodes.ts';

/** The most bundles that an app's record lists besides those of its stored versions. */
const OTHER_BUNDLES_MAX = 100;
/** The fewest nodes of the main site that keep a key, so that it outlives any one of them. */
const KEEPERS_MIN = 2;
const CALL = { timeoutMs: LIMITS.responseMsMax };

export class Encryption {
  readonly #platform: Platform;
  readonly #records: Records;
  readonly #keys: DataKeys;
  readonly #isStandby: (name: string, node: string) => boolean;

  constructor(
    platform: Platform,
    records: Records,
    keys: DataKeys,
    isStandby: (name: string, node: string) => boolean = () => false,
  ) {
    this.#platform = platform;
    this.#records = records;
    this.#keys = keys;
    this.#isStandby = isStandby;
  }

  /** Whether every member reads encrypted records, and none can return to a release that does not. */
  get isEnabled(): boolean {
    return (this.#platform.node.ownStatus().mesh?.version ?? 1) >= SEALING_VERSION;
  }

  /** Whether the app has a key, and this node has none of its keys. */
  lacksKey(name: string): boolean {
    return this.#records.sealingOf(name).keys.length > 0 && this.#records.keyOf(name) === undefined;
  }

  /** Whether the node is listed for all keys of the app. */
  isReader(name: string, node: string | undefined): boolean {
    const { keys } = this.#records.sealingOf(name);
    return node !== undefined && keys.length > 0 && keys.every((key) => this.#keys.readers(key).includes(node));
  }

  /** Whether no online node has a key of the app, which may then be lost. */
  isKeyOutOfReach(name: string): boolean {
    return (
      this.lacksKey(name) && this.#records.sealingOf(name).keys.every((key) => this.#otherReaders(key).length === 0)
    );
  }

  /** Whether this node needs a key before it can start this definition. */
  awaitsKey(name: string, spec: ServiceSpec): boolean {
    const hasEncryptedFiles = bundlesOf(spec).some((digest) => this.#records.storedDigestOf(name, digest) !== digest);
    return spec.sealed !== undefined || (hasEncryptedFiles && this.lacksKey(name));
  }

  keyFault(name: string): Fault {
    const readers = this.#records.sealingOf(name).keys.flatMap((key) => this.#keys.readers(key));
    const names = [...new Set(readers)].flatMap((aid) => this.#platform.members.get(aid)?.name ?? []);
    const retry = names.length === 0 ? '' : `Run the command on ${names.join(' or ')}, or with an admin's key. `;
    return refused(
      `${this.#platform.members.self().name} cannot decrypt the definition of ${name}`,
      `${retry}You can also restore the app from a backup, or deploy it again from its files.`,
    );
  }

  /** Asks the app's nodes for its keys, which this node then holds in memory. Does nothing if they refuse. */
  async borrow(name: string, by?: Principal): Promise<void> {
    const { rpc } = by === undefined ? this.#platform : this.#platform.as(by);
    for (const key of this.#records.sealingOf(name).keys)
      for (const aid of this.#otherReaders(key)) {
        if (this.#keys.get(key) !== undefined) break;
        const lent = await rpc.call(aid, 'services.lend-keys', { name }, CALL).catch(ignoreFault);
        for (const each of lent ?? []) this.#keys.hold(each);
      }
    this.#records.noticeKeys();
  }

  /** Like `borrow`, but throws unless this node can then read the app's definition. */
  async require(name: string): Promise<void> {
    await this.borrow(name);
    if (this.#records.find(name).value.spec.sealed !== undefined) throw this.keyFault(name);
  }

  lend(name: string): readonly DataKey[] {
    return this.#records.sealingOf(name).keys.flatMap((key) => this.#keys.get(key) ?? []);
  }

  /**
   * Returns a new definition in a form that compares with `stored`, which this node may be unable to decrypt. If it has
   * taken encrypted values from a stored version, a node with the key computes its version.
   */
  async withVersion(name: string, spec: ServiceSpec, stored: ServiceSpec | undefined): Promise<ServiceSpec> {
    const { sealed } = spec;
    if (sealed === undefined) {
      if (stored?.sealed === undefined || versionOf(stored) !== versionOf(spec)) return spec;
      // A key that no online node has may be lost, so the deployment stores the values anew.
      return this.#otherReaders(stored.sealed.key).length === 0 ? spec : withCiphertext(spec, stored.sealed);
    }
    // Stopping an app needs no key.
    if (stored !== undefined && isSameButForScale(stored, spec)) return spec;
    const { rpc } = this.#platform;
    const version = await this.askReader(name, sealed.key, (aid) =>
      rpc.call(aid, 'services.version-of', { name, spec }, CALL),
    );
    return { ...spec, sealed: { ...sealed, version } };
  }

  /** Returns the first response of the other nodes that have this key of the app. Throws if none gives one. */
  async askReader<Response>(name: string, key: string, ask: (aid: string) => Promise<Response>): Promise<Response> {
    for (const aid of this.#otherReaders(key)) {
      const response = await ask(aid).catch(ignoreFault);
      if (response !== undefined) return response;
    }
    throw this.keyFault(name);
  }

  /** Computes the version of an encrypted definition, whatever version that claims. */
  versionOf(name: string, spec: ServiceSpec): string {
    const opened = decryptSpec(name, spec, this.#keys);
    if (opened === undefined) throw this.keyFault(name);
    return versionOf(opened);
  }

  /**
   * Returns the nodes that keep the key of this definition: those that may run it, its standbys, the confirmed nodes and
   * the voters. The voters check its changes, and a mesh that can make a change has one of them online.
   */
  keepersOf(name: string, spec: ServiceSpec): readonly NodeView[] {
    const platform = this.#platform;
    const { replicas } = this.#records.placementOf(name);
    const isStrict = platform.node.policy().rights === 'strict';
    const mayRun = (node: NodeView): boolean => {
      if (!isSelected(node, spec) || !mayRunOwn(node)) return false;
      if (isRemote(node) && spec.mode === 'global')
        return matches(node, spec) && replicas.some((replica) => replica.node === node.aid);
      return node.capabilities?.skills.includes(CONTAINERS_SKILL) === true;
    };
    const isKeeper = (node: NodeView): boolean =>
      node.voter ||
      mayRun(node) ||
      this.#isStandby(name, node.aid) ||
      (!isStrict && isConfirmedByOwner(platform, node));
    const { keepers = [], others = [] } = Object.groupBy(platform.members.list(), (node) =>
      isKeeper(node) ? 'keepers' : 'others',
    );
    if (keepers.filter((node) => !isRemote(node)).length >= KEEPERS_MIN) return keepers;
    const readers = this.#records.sealingOf(name).keys.flatMap((key) => this.#keys.readers(key));
    const trusted = others
      .filter(({ access }) => access?.rights[isStrict ? 'receivesSecrets' : 'work'] === true && !isRemote({ access }))
      .sort((a, b) => a.name.localeCompare(b.name));
    const spare = trusted.find(({ aid }) => readers.includes(aid)) ?? trusted.find(({ liveness }) => liveness === 'up');
    return spare === undefined ? keepers : [...keepers, spare];
  }

  /** Gives the app a new key, unless this node has one that can still be shared. */
  async ensureKey(name: string, spec: ServiceSpec): Promise<void> {
    const present = this.#records.keyOf(name);
    if (present !== undefined && this.#keys.readers(present.name).length > 0) return;
    const on = spec.on.flatMap((each) => this.#platform.members.get(each)?.aid ?? []);
    const online = this.keepersOf(name, { ...spec, on }).flatMap(({ aid, liveness }) => (liveness === 'up' ? aid : []));
    const key = await this.#keys.create(name, online);
    await this.#change(name, ({ keys, files }) => ({ keys: [key.name, ...keys], files }));
  }

  /** Prepares the storing of a definition. `from` is the app's name before a renaming. */
  async prepare(name: string, spec: ServiceSpec, from = name): Promise<void> {
    if (!this.isEnabled) return;
    const platform = this.#platform;
    await this.ensureKey(name, spec);
    if (from !== name) await this.#copyFiles(from, name);
    // A program may upload files unencrypted. Their earlier encrypted copy may be deleted, or have a lost key.
    const digests = bundlesOf(spec);
    const missing = digests.length === 0 ? [] : await platform.api.call('images.missing', { digests });
    for (const digest of digests.filter((each) => !missing.includes(each))) {
      // An app can be stopped while the object store lacks nodes. A keeper encrypts its files later.
      const files = await (await platform.use('images')).files(digest).catch(ignoreFault);
      if (files !== undefined) await this.storeFiles(platform, name, digest, files).catch(ignoreFault);
    }
  }

  /** Stores the files that the app's definitions name by `digest`. */
  async storeFiles(
    acting: Platform,
    name: string,
    digest: string,
    plain: Parameters<typeof saveFiles>[1],
  ): Promise<void> {
    // Only an unchanged deployment gets here without a key, and its files are stored already.
    if (this.lacksKey(name)) return;
    const stored = await saveFiles(acting, plain, this.#records.keyOf(name));
    if (stored === this.#records.storedDigestOf(name, digest)) return;
    const specs = [
      ...this.#records.historyOf(name).flatMap(({ spec }) => spec ?? []),
      ...Object.values(this.#records.placementOf(name).versions),
    ];
    const needed = new Set(specs.flatMap(bundlesOf));
    await this.#change(name, ({ keys, files }) => {
      const all = Object.entries({ ...files, [digest]: stored });
      const kept = all.filter(([each], index) => needed.has(each) || index >= all.length - OTHER_BUNDLES_MAX);
      return { keys, files: Object.fromEntries(kept) };
    });
  }

  /** Returns the other online nodes of the main site that have this key. */
  #otherReaders(key: string): readonly string[] {
    const readers = this.#keys.readers(key);
    const others = this.#platform.members.online().filter((node) => !node.self && !isRemote(node));
    return others.map(({ aid }) => aid).filter((aid) => readers.includes(aid));
  }

  /** Encrypts the files of a renamed app with its new key. */
  async #copyFiles(from: string, to: string): Promise<void> {
    const files = Object.entries(this.#records.sealingOf(from).files);
    if (files.length === 0) return;
    const missing = await this.#platform.api.call('images.missing', { digests: files.map(([, stored]) => stored) });
    for (const [digest, stored] of files)
      if (!missing.includes(stored))
        await this.storeFiles(this.#platform, to, digest, await loadFiles(this.#platform, stored, from));
  }

  async #change(name: string, change: (before: Sealing) => Sealing): Promise<void> {
    const { sealings } = this.#records;
    for (;;) {
      const entry = await sealings.get(name);
      const { succeeded } = await sealings.transact({
        checks: [{ kind: 'revision', key: name, equals: entry?.revision ?? 0 }],
        writes: [{ kind: 'put', key: name, value: change(entry?.value ?? { keys: [], files: {} }) }],
      });
      if (succeeded) break;
    }
    // The caller reads this node's copy next.
    await sealings.get(name);
  }
}
