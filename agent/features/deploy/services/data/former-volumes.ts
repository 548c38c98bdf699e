/**
 * Keeps a reinstalled machine from creating a second set of a global service's volumes while the set of its former
 * identity has been neither restored nor removed.
 */
import type { VolumeState } from '#agent/features/deploy/volumes/public/interfaces.ts';
import { isNodeSet, serviceOfSet } from '#agent/features/deploy/volumes/public/node-sets.ts';
import { Wait } from '#agent/features/deploy/volumes/public/wait.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { isFault } from '#core/errors/fault.ts';
import { SECOND } from '#core/time/time.ts';
import { isSuffixedName } from '#mesh/admission/names.ts';

const DEADLINE = { timeoutMs: 5 * SECOND };

export class FormerVolumes {
  readonly #platform: Platform;
  /** The former identities that voters have reported for this machine. */
  readonly #reported = new Set<string>();

  constructor(platform: Platform) {
    this.#platform = platform;
  }

  /**
   * Returns why the replica must wait for its volumes. Undefined if this node has its set of the service's volumes, or
   * may create one.
   */
  async waitOf(service: string, states: ReadonlyMap<string, VolumeState>): Promise<Wait | undefined> {
    const { members } = this.#platform;
    const sets = [...states].filter(([set]) => isNodeSet(set) && serviceOfSet(set) === service);
    if (sets.some(([, { holder }]) => holder === members.self().aid)) return undefined;
    const unattended = sets.filter(([, { holder }]) => !members.online().some(({ aid }) => aid === holder));
    if (unattended.length === 0) return undefined;
    const findOwn = (): string | undefined => unattended.find(([, { holder }]) => this.#isFormerSelf(holder))?.[0];
    const isKnown = findOwn() !== undefined || (await this.#askVoters());
    const own = findOwn();
    if (own !== undefined) return new Wait('holder', `the volumes ${own} of the node that it replaces are not back`);
    return isKnown ? undefined : new Wait('quorum', 'the voters have not said whether it replaces a node');
  }

  /**
   * Whether `holder` is a former identity of this machine. A machine that joins with the host name of an offline member
   * is assumed to replace that member.
   */
  #isFormerSelf(holder: string): boolean {
    const { members, node } = this.#platform;
    const { name } = members.get(holder) ?? node.credentials.findRemoved(holder) ?? {};
    return this.#reported.has(holder) || (name !== undefined && isSuffixedName(members.self(), name));
  }

  /**
   * Requests this machine's former identity from the online voters, since only nodes that knew the former system
   * remember its hardware. Returns false if a voter did not respond.
   */
  async #askVoters(): Promise<boolean> {
    const { members, rpc } = this.#platform;
    const ask = async (voter: string): Promise<boolean> => {
      try {
        const former = await rpc.call(voter, 'config.former-identity', {}, DEADLINE);
        if (former !== null) this.#reported.add(former);
        return true;
      } catch (error) {
        if (!isFault(error)) throw error;
        return false;
      }
    };
    const voters = members.online().filter(({ voter }) => voter);
    const answers = await Promise.all(voters.map(({ aid }) => ask(aid)));
    return answers.every(Boolean);
  }
}
