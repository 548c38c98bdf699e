/** The grants that the voters approved for workers on this node. A deployment in the store is untrusted, so it gets only what is recorded here. */
import * as z from 'zod';
import { TASK_LIMITS } from '#agent/features/work/tasks/public/limits.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { findAccount } from '#agent/platform/sandbox/accounts.ts';
import type { SandboxCommand } from '#agent/platform/sandbox/sandbox.ts';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { SHOWN_CHARACTERS } from '#mesh/approvals/order-text.ts';
import { type Deployment, type WorkerGrant, workerGrant } from './contract.ts';
import { digestOf } from './records.ts';

export class WorkerGrants {
  readonly #platform: Platform;
  readonly #file: StateFile;
  /** The grants that are approved but whose deployment has not been seen yet, by digest. */
  readonly #offered = new Map<string, WorkerGrant>();
  /** The digest of each pool's grant, once this agent has seen its deployment. */
  readonly #inUse = new Map<string, string>();

  constructor(platform: Platform) {
    this.#platform = platform;
    this.#file = platform.state.file({ name: 'worker-grants.json' });
    platform.node.onEvent(({ code }) => {
      if (code.startsWith('LEFT') && this.#file.isInUse) this.#file.remove();
    });
  }

  offer(granted: WorkerGrant): string {
    if (granted.grant.user !== undefined) findAccount(granted.grant.user);
    this.#offered.set(granted.digest, granted);
    systemClock.after(TASK_LIMITS.runGrantMs, () => this.#offered.delete(granted.digest)).unref();
    return `granted to the workers of pool ${granted.pool}`;
  }

  /** Keeps the grants of these deployments, and ends those whose deployment was removed or replaced. */
  reconcile(deployments: ReadonlyMap<string, Deployment>): void {
    const digests = new Map(
      [...deployments].flatMap(([pool, value]) =>
        value.grantToken === undefined ? [] : [[pool, digestOf(pool, value)] as const],
      ),
    );
    for (const [pool, digest] of this.#inUse) if (digests.get(pool) !== digest) this.#replace(pool, []);
    for (const [pool, digest] of digests) {
      const offered = this.#offered.get(digest);
      if (offered?.pool === pool) this.#replace(pool, [offered]);
      this.#offered.delete(digest);
      this.#inUse.set(pool, digest);
    }
  }

  /**
   * Returns the approved grant and the secrets' values for a deployment's workers. Throws if the deployment claims a
   * grant that this node does not have.
   */
  async accessFor(pool: string, deployment: Deployment): Promise<Pick<SandboxCommand, 'grant' | 'secrets'>> {
    if (deployment.grantToken === undefined) return {};
    const granted = this.#list().find((one) => one.pool === pool && one.digest === digestOf(pool, deployment));
    if (granted === undefined || granted.command !== deployment.command.join(' ').slice(0, SHOWN_CHARACTERS.command))
      throw new Error('this node has no approved grant for it');
    const secrets: Record<string, string> = {};
    for (const [variable, name] of Object.entries(granted.secrets))
      secrets[variable] = await (await this.#platform.use('secrets')).read(name, `pool ${pool}`, { allowStale: true });
    return { grant: granted.grant, secrets };
  }

  #list(): WorkerGrant[] {
    return this.#file.readJson((json) => z.array(workerGrant).parse(json)).value ?? [];
  }

  #replace(pool: string, grants: readonly WorkerGrant[]): void {
    this.#file.writeJson([...this.#list().filter((one) => one.pool !== pool), ...grants]);
    this.#inUse.delete(pool);
  }
}
