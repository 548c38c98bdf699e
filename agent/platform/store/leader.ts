/** `platform.leader`: runs a function on one node of the mesh at a time, under a lease in the store. */
import { once } from 'node:events';
import { nextBackoffMs } from '#core/time/backoff.ts';
import { systemClock } from '../time/clock.ts';
import { assert } from '#core/errors/assert.ts';
import type { Millis } from '#core/time/time.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import type { Lease, Store } from '#mesh/driver/store/store.ts';
import type { Check } from '#mesh/store/types.ts';
import { validateMutation } from '#mesh/store/validate.ts';
import type { Health } from '../health/health.ts';

/** The default time to live of a leader's lease. It outlasts an election of the mesh log's leader on SD cards. */
const DEFAULT_TTL_MS = 15_000;
const RETRY_MS_MIN = 500;
const RETRY_MS_MAX = 10_000;
/** How long stopping waits for the function and the release; after that the lease expires by itself. */
const STOP_MS_MAX = 2_000;

/** One period of leadership. */
export interface Leadership {
  /** Aborted when this node must stop leading. The function must then return. */
  readonly signal: AbortSignal;
  /** Fencing token: greater than that of every earlier leader. */
  readonly token: number;
  /** A check to add to a transaction, so that the transaction fails once this leadership has ended. */
  readonly fence: Check;
  /** Keys written with this lease are deleted when the leadership ends. */
  readonly lease: number;
}

/**
 * The function that runs on the elected node. If it returns, the node stays leader. If it throws, the node resigns and
 * stands for election again later.
 */
type Lead = (leadership: Leadership) => Promise<void> | void;

/** Elections by name within one feature. Only members that may start work can lead. */
export interface Leader {
  /**
   * Stands for election until the returned function is called or the agent stops, and calls `lead` when elected.
   * `ttlMs` is how long a dead leader keeps the role.
   */
  run(name: string, lead: Lead, options?: { readonly ttlMs?: Millis }): () => Promise<void>;
  /** The id of the leading node according to the local copy of the store. */
  current(name: string): string | null;
}

interface Candidate {
  readonly store: Store<unknown>;
  readonly health: Health;
  /** Aborted when the agent stops. */
  readonly signal: AbortSignal;
  /** The stop functions of running campaigns, for the agent to await. */
  readonly campaigns: Set<() => Promise<void>>;
  readonly node: Pick<MeshNode, 'ownStatus'>;
}

interface Campaign extends Candidate {
  readonly key: string;
  readonly ttlMs: Millis;
  readonly lead: Lead;
}

/**
 * Returns the store key that names an election's leader. Deleting it deposes the leader, which is safe only if the
 * leader's writes also check that the key was created at its `token`.
 */
export const leaderKey = (name: string): string => `trusted/leader/${name}`;

export function createLeader(candidate: Candidate): Leader {
  return {
    current: (name) => {
      const holder = candidate.store.local.get(leaderKey(name))?.value;
      return typeof holder === 'string' ? holder : null;
    },
    run: (name, lead, { ttlMs = DEFAULT_TTL_MS } = {}) => {
      assert(validateMutation({ kind: 'grant', ttlMs }) === undefined, 'ttlMs is a valid time to live of a lease');
      const resigned = new AbortController();
      const ended = runCampaign({
        ...candidate,
        key: leaderKey(name),
        ttlMs,
        lead,
        signal: AbortSignal.any([candidate.signal, resigned.signal]),
      });
      const stop = async (): Promise<void> => {
        resigned.abort();
        await Promise.race([ended, systemClock.sleep(STOP_MS_MAX, { ref: false })]);
        candidate.campaigns.delete(stop);
      };
      candidate.campaigns.add(stop);
      return stop;
    },
  };
}

async function runCampaign(campaign: Campaign): Promise<void> {
  const { store, key, signal, health } = campaign;
  const loop = health.loop(`choosing a node as ${key.slice(leaderKey('').length)}`, { graceMs: 6 * RETRY_MS_MAX });
  // A campaign that works does not return, so it counts as working once it has stopped failing.
  const recovery = systemClock.after(4 * RETRY_MS_MAX, () => loop.succeeded()).unref();
  let retryMs = RETRY_MS_MIN;
  while (!signal.aborted) {
    try {
      await untilVacant(campaign);
      const id = signal.aborted ? null : eligibleId(campaign);
      if (id !== null) {
        const lease = await store.lease(campaign.ttlMs);
        try {
          await leadIfElected(campaign, id, lease);
        } finally {
          await lease.release();
        }
        retryMs = RETRY_MS_MIN;
      }
    } catch (error) {
      if (!signal.aborted) loop.failed(error);
      recovery.refresh();
    }
    await systemClock.sleep(retryMs, { signal }).catch(() => undefined); // aborted
    retryMs = nextBackoffMs(retryMs, RETRY_MS_MAX);
  }
}

/** This node's id; null while it is in no mesh or may not start work. */
function eligibleId({ node }: Candidate): string | null {
  const { mesh, self } = node.ownStatus();
  return mesh !== null && self.access?.rights.work === true ? self.aid : null;
}

async function leadIfElected({ store, key, lead, signal: stopped }: Campaign, id: string, lease: Lease): Promise<void> {
  const { succeeded, revision: token } = await store.put(key, id, { ifRevision: 0, lease: lease.id });
  const deposed = new AbortController();
  const signal = AbortSignal.any([stopped, lease.signal, deposed.signal]);
  if (!succeeded || signal.aborted) return;
  const aborted = once(signal, 'abort');
  const unsubscribe = store.onChange(key, () => {
    if (store.local.list(key, { limit: 1 }).entries[0]?.created !== token) deposed.abort();
  });
  try {
    await lead({ signal, token, lease: lease.id, fence: { kind: 'lease', lease: lease.id } });
    await aborted;
  } catch (error) {
    if (!signal.aborted) throw error;
  } finally {
    unsubscribe();
    deposed.abort();
  }
}

/** Waits until the election has no leader. A waiting candidate holds no lease and sends nothing. */
async function untilVacant({ store, key, signal }: Campaign): Promise<void> {
  while (!signal.aborted && store.local.get(key) !== undefined)
    await new Promise<void>((resolve) => {
      const wake = (): void => {
        unsubscribe();
        signal.removeEventListener('abort', wake);
        resolve();
      };
      const unsubscribe = store.onChange(key, wake);
      signal.addEventListener('abort', wake);
    });
}
