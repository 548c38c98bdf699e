/** Both ends of a rejoin. A follower believes only signatures that lead to an admin in its own log, since the other log may name anybody (C-82). */
import { randomBytes } from 'node:crypto';
import { deviceOf } from '#agent/platform/definitions/protected-services.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { FeatureStore } from '#agent/platform/store/store.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { createNodeCrypto } from '#core/node/crypto.ts';
import { MINUTE } from '#core/time/time.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { adminNameOf, PAIRINGS_MAX, type SignedPairing, signedPairing } from './public/pairings.ts';
import { type Consent, type Follower, messageOf, type Rejoining } from './public/rejoin.ts';

/** The timeout of the rejoin calls. It allows time to fetch a whole mesh log. */
const DEADLINE = { timeoutMs: 5 * MINUTE };

const newChallenge = (): string => randomBytes(16).toString('hex');

export class Rejoins {
  readonly #platform: Platform;
  /**
   * The signed pairings of admins' browsers, by public key. A pairing outlasts its browser's revocation, because the
   * browsers that it paired do too.
   */
  readonly #pairings: FeatureStore<SignedPairing>;
  #challenge = newChallenge();

  constructor(platform: Platform) {
    this.#platform = platform;
    this.#pairings = platform.store.at('trusted/pairings/', signedPairing);
  }

  async keepPairing(key: string, pairing: SignedPairing): Promise<void> {
    await this.#pairings.put(key, pairing);
  }

  async plan(reference: string): Promise<Rejoining> {
    const { members, rpc } = this.#platform;
    const leader = members.find(reference).aid;
    const others = members.online().filter(({ aid }) => aid !== leader);
    const followers: Follower[] = [];
    const failures = await failuresOf(others, async ({ aid, name }) => {
      const offer = await rpc.call(aid, 'voters.plan-here', { leader }, DEADLINE);
      if (offer !== null) followers.push({ aid, name, ...offer });
    });
    return { leader, followers: followers.sort((a, b) => a.name.localeCompare(b.name)), failures };
  }

  async perform(signed: Consent): Promise<{ readonly failures: readonly string[] }> {
    const { members, rpc } = this.#platform;
    const nodes = signed.followers.map(({ aid }) => members.find(aid));
    const input = { ...signed, pairings: this.#pairingsBehind(signed.key) };
    return { failures: await failuresOf(nodes, ({ aid }) => rpc.call(aid, 'voters.follow-here', input, DEADLINE)) };
  }

  /**
   * Returns what following `leader` would change on this node, with the challenge to sign, or null if this node already
   * has that log.
   */
  async planHere(leader: string): Promise<Pick<Follower, 'plan' | 'challenge'> | null> {
    const { members, node } = this.#platform;
    const { name } = members.find(leader);
    const repairs = node.ownStatus().mesh?.repairs ?? [];
    if (!repairs.some(({ kind, nodes }) => kind !== 'stalled' && nodes.includes(name))) return null;
    return { plan: await node.follow(leader, null), challenge: this.#challenge };
  }

  async followHere(signed: Consent, pairings: readonly SignedPairing[]): Promise<null> {
    const { members, node, authority } = this.#platform;
    const self = members.self().aid;
    const own = signed.followers.find(({ aid }) => aid === self);
    const key = Buffer.from(signed.key, 'hex');
    if (!createNodeCrypto().verify(key, Buffer.from(signed.signature, 'base64url'), messageOf(signed)))
      throw refusal('the request is not what was signed');
    if (own?.challenge !== this.#challenge) throw refusal('the signature is not for its present plan');
    const name = adminNameOf(signed.key, pairings, {
      mesh: node.credentials.meshId(),
      operator: (each) => node.credentials.operator(each),
      wasPaired: (each) => deviceOf(this.#platform, each) !== undefined,
    });
    if (name === undefined)
      throw refusal(
        'it believes only the admins from before it was cut off, and devices that they paired; use one of those',
      );
    if ((node.policy().admins ?? 1) > 1) throw refusal('its policy needs more than one admin');
    this.#challenge = newChallenge();
    const { from } = await node.follow(signed.leader, own.plan);
    const by = { kind: 'operator', name, node: self } as const;
    authority.record(by, { code: 'NODE_REJOINED', text: `this node was told to follow the log of ${from}` });
    return null;
  }

  #pairingsBehind(key: string): SignedPairing[] {
    // Unlike `get`, `list` skips a value that a member has spoiled.
    const pairingOf = (device: string): SignedPairing | undefined =>
      this.#pairings.local.list(device).entries[0]?.value;
    const pairings: SignedPairing[] = [];
    let next = pairingOf(key);
    while (next !== undefined && pairings.length < PAIRINGS_MAX) {
      pairings.push(next);
      next = pairingOf(next.signature.key);
    }
    return pairings;
  }
}

const refusal = (text: string): Fault => new Fault(ERROR_CODE.operatorNotPermitted, text);

async function failuresOf(nodes: readonly NodeView[], ask: (node: NodeView) => Promise<unknown>): Promise<string[]> {
  const attempt = (node: NodeView): Promise<string[]> =>
    ask(node).then(
      () => [],
      (error: unknown) => (isFault(error) ? [`${node.name}: ${error.message}`] : Promise.reject(error)),
    );
  return (await Promise.all(nodes.map(attempt))).flat();
}
