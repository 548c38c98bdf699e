/** Gives a remote device the keys of its own apps' records, which are encrypted in the replicated store. */
import type { Platform } from '#agent/platform/feature.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { appOfScope, appScope } from '#agent/platform/store/audiences.ts';
import { catchUp, keySourceOf } from '#agent/platform/remote/borrowed-keys.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, ignoreFault } from '#core/errors/fault.ts';
import { MINUTE } from '#core/time/time.ts';
import { remoteNodeKey } from '#mesh/admission/remote.ts';
import type { AppKeysRequest, AppKeysResponse } from '../public/schemas.ts';
import { type Definition, KEYS, Records } from '../records/records.ts';
import { appsFor, formerApps, formerAppsFile } from './remote-apps.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { Entry } from '#mesh/store/types.ts';

const DEFINITIONS = `services/${KEYS.definitions}`;
const PLACEMENTS = `services/${KEYS.placements}`;
/** The most digests of other nodes' apps that a device remembers, to delete its copies of their images. */
const FORMER_DIGESTS_MAX = 1_000;

/** On a node of the main site, answers a remote device's request for the keys of its apps. */
export async function appKeysFor(platform: Platform, from: string, request: AppKeysRequest): Promise<AppKeysResponse> {
  const revision = await catchUp(platform, request.revision);
  const device = platform.members.find(from);
  if (device.capabilities === null)
    throw new Fault(ERROR_CODE.noLinkToPeer, `the labels of ${device.name} are not known yet`);
  const records = new Records(platform.store);
  const isPlaced = (name: string): boolean => records.placementOf(name).replicas.some(({ node }) => node === from);
  // A label that the device gave itself can place a global app there. Any other app stays until it has moved.
  const { own = [], others = [] } = Object.groupBy(await appsFor(platform, device), ({ name, isOwn }) =>
    isOwn || (isPlaced(name) && !records.isGlobal(name)) ? 'own' : 'others',
  );
  const revoked = others.filter(({ name }) => request.held.includes(name) && !isPlaced(name));
  return {
    revision,
    keys: platform.node.keys.export(own.map(({ name }) => appScope(name))),
    revoked: revoked.map(({ name }) => name),
    awaited: others.map(({ name }) => name).filter(isPlaced),
    formerDigests: [...new Set((request.wasMember ? others : revoked).flatMap(({ digests }) => digests))],
  };
}

/** Whether an app's definition was stored before the mesh encrypted definitions, so that every device can read it. */
export const isUnencrypted = ({ node }: Platform, name: string): boolean => node.store.isPlaintext(DEFINITIONS + name);

/** Returns the definitions that the card of a remote device reveals. Returns none for any other node. */
export async function definitionsReadableBy(
  platform: Platform,
  node: NodeView | undefined,
): Promise<readonly Entry<Definition>[]> {
  if (node === undefined || !isRemote(node)) return [];
  const own = (await appsFor(platform, node)).flatMap(({ name, isOwn }) => (isOwn ? [name] : []));
  return new Records(platform.store).all().filter(({ key }) => own.includes(key) || isUnencrypted(platform, key));
}

/** On a remote device, fetches the keys of its apps whenever their records may have changed hands. */
export class AppKeys {
  readonly #platform: Platform;
  readonly #records: Records;
  /** The last response since the agent started, and when it arrived. */
  #last: (Pick<AppKeysResponse, 'revision' | 'awaited'> & { readonly at: number }) | undefined;

  constructor(platform: Platform, records: Records) {
    this.#platform = platform;
    this.#records = records;
  }

  /**
   * Returns the apps with a record that this node cannot decrypt yet, and that may be its own. Such a record reads as
   * absent, which must not stop the app.
   */
  undecided(): ReadonlySet<string> {
    const { store } = this.#platform.node;
    const { revision: decidedUpTo = 0, awaited = [] } = this.#last ?? {};
    const names = [DEFINITIONS, PLACEMENTS].flatMap((prefix) =>
      store.withheld(prefix).flatMap(({ key, revision }) => {
        const name = key.slice(prefix.length);
        return revision > decidedUpTo || awaited.includes(name) ? [name] : [];
      }),
    );
    return new Set(names);
  }

  /** Asks a voter for the keys if that is due. Returns whether it got a response. */
  async round(): Promise<boolean> {
    const { members, node, rpc, clock, store } = this.#platform;
    const self = members.self();
    const source = isRemote(self) && this.#isDue(self.aid) ? keySourceOf(this.#platform) : undefined;
    if (source === undefined) return false;
    const file = formerAppsFile(this.#platform);
    const former = file.readJson((json) => formerApps.parse(json)).value;
    const markedAt = store.raw.local.get(remoteNodeKey(self.aid))?.revision ?? 0;
    const request = {
      revision: this.#records.revision,
      held: node.keys.keptScopes().flatMap((scope) => appOfScope(scope) ?? []),
      wasMember: markedAt > (former?.markedAt ?? 0),
    };
    // The next round tries again, and the apps keep running meanwhile.
    const response = await rpc.call(source.aid, 'services.app-keys', request).catch(ignoreFault);
    if (response === undefined) return false;
    const { keys, revoked, formerDigests, revision, awaited } = response;
    if (request.wasMember || formerDigests.length > 0) {
      const digests = [...new Set([...(former?.digests ?? []), ...formerDigests])].slice(-FORMER_DIGESTS_MAX);
      file.writeJson({ markedAt, digests });
    }
    await node.keys.change({ added: keys, lifetime: 'kept', removed: revoked.map(appScope) });
    this.#last = { revision, awaited, at: clock.mono() };
    return true;
  }

  #isDue(self: string): boolean {
    const { node, clock } = this.#platform;
    const { revision: decidedUpTo = 0, awaited = [], at = 0 } = this.#last ?? {};
    if (awaited.length > 0 && clock.mono() - at >= MINUTE) return true;
    const { definitions, placements } = this.#records;
    const elsewhere = placements.local
      .list('')
      .entries.filter(({ value }) => !value.replicas.some((replica) => replica.node === self));
    const readable = [...definitions.local.list('').entries, ...elsewhere];
    return [
      ...node.store.withheld(DEFINITIONS),
      ...node.store.withheld(PLACEMENTS),
      // A mesh whose update is not finalized has no keys, and its voters may not know the request.
      ...(node.keys.keptScopes().length > 0 ? readable : []),
    ].some(({ revision }) => revision > decidedUpTo);
  }
}
