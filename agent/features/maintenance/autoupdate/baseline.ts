/** Records what works on this node before a system update, and detects what has stopped working afterwards. */
import * as z from 'zod';
import type { Platform } from '#agent/platform/feature.ts';
import { SYSTEM_PARTS, SYSTEM_UNDO, type SystemPart } from '#agent/platform/system/undo.ts';
import type { Millis } from '#core/time/time.ts';
import { AUTOUPDATE_LIMITS as LIMITS } from './limits.ts';

export const baseline = z.object({
  parts: z.array(z.enum(SYSTEM_PARTS)),
  /** The identities of the other nodes that were online. */
  peers: z.array(z.string()),
  /** The services that were healthy here. */
  apps: z.array(z.string()),
});
export type Baseline = z.infer<typeof baseline>;

export interface Regression {
  readonly text: string;
  /** How long after the start of the checks this regression is tolerated before the update counts as failed. */
  readonly graceMs: Millis;
}

const FAILURES: Readonly<Record<SystemPart, string>> = {
  address: 'the node had no network address',
  router: 'the node could not reach its router',
  dns: 'the node could not resolve names',
  containers: 'Podman could not start a container',
};

export async function peersAndApps({ members, api }: Platform): Promise<Omit<Baseline, 'parts'>> {
  const self = members.self().aid;
  const peers = members.online().filter(({ aid, capabilities }) => aid !== self && capabilities?.sleeps !== true);
  const apps = (await api.call('services.list', {})).filter(({ replicas }) =>
    replicas.some(({ aid, state }) => aid === self && state === 'healthy'),
  );
  return { peers: peers.map(({ aid }) => aid), apps: apps.map(({ name }) => name) };
}

export async function takeBaseline(platform: Platform): Promise<Baseline> {
  const system = platform.machine.use(SYSTEM_UNDO);
  const parts: SystemPart[] = [];
  for (const part of SYSTEM_PARTS) if (await system.works(part)) parts.push(part);
  return { parts, ...(await peersAndApps(platform)) };
}

/**
 * Returns a baseline of Podman alone, for a node that cannot undo an update. The rollout checks the node's network and
 * apps, but not whether the node could still start other apps.
 */
export async function takePodmanBaseline({ machine }: Platform): Promise<Baseline> {
  return { parts: (await machine.use(SYSTEM_UNDO).works('containers')) ? ['containers'] : [], peers: [], apps: [] };
}

/** Compares this node with a baseline. */
export class Checks {
  /**
   * The system failure that the latest check found, if any. Peers and apps are left out, because `status` reports them
   * separately.
   */
  failure: string | undefined;
  readonly #platform: Platform;

  constructor(platform: Platform) {
    this.#platform = platform;
  }

  /**
   * Returns the first thing in the baseline that no longer works. The system is checked before peers and apps, which
   * depend on it.
   */
  async firstRegression(before: Baseline): Promise<Regression | undefined> {
    this.failure = await this.#failureOf(before.parts);
    if (this.failure !== undefined) return { text: this.failure, graceMs: LIMITS.systemMs };
    return regressionInMesh(this.#platform, before);
  }

  async #failureOf(parts: readonly SystemPart[]): Promise<string | undefined> {
    for (const part of parts) if (!(await this.#platform.machine.use(SYSTEM_UNDO).works(part))) return FAILURES[part];
    return undefined;
  }
}

async function regressionInMesh(platform: Platform, before: Baseline): Promise<Regression | undefined> {
  const { members } = platform;
  const hadPeers = members.list().some(({ aid, liveness }) => before.peers.includes(aid) && liveness !== 'left');
  if (hadPeers && members.online().every(({ self }) => self))
    return { text: 'the node could reach no other member', graceMs: LIMITS.systemMs };
  const app = await failedApp(platform, before.apps);
  return app === undefined ? undefined : { text: `${app} was no longer healthy`, graceMs: LIMITS.recoveryMs };
}

/**
 * Returns the first of the named apps that is no longer healthy here. Ignores an app that was stopped, removed or moved
 * to another node, because that is no evidence about this system.
 */
async function failedApp({ api, members, workloads }: Platform, names: readonly string[]): Promise<string | undefined> {
  if (names.length === 0) return undefined;
  for (const { name, state, replicas } of await api.call('services.list', {})) {
    if (!names.includes(name)) continue;
    const own = replicas.find(({ aid }) => aid === members.self().aid);
    if (own === undefined) {
      if (state !== 'healthy' && replicas.length === 0) return name;
      continue;
    }
    // The service list may still show the state from before the reboot.
    const process = await workloads.services.inspect(name);
    const hasStarted = own.state === 'healthy' || own.state === 'exited';
    if (!hasStarted || process === undefined || process.pid === 0) return name;
  }
  return undefined;
}
