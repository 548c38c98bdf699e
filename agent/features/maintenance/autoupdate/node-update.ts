/** This node's update: drain, install, reboot if needed, check. Each phase is saved, so the next agent continues it. */
import { advise, remedy } from '#agent/platform/health/remedy.ts';
import { existsSync } from 'node:fs';
import * as z from 'zod';
import { nextAfter } from '#agent/features/work/workflows/public/timing.ts';
import type { Platform, Problem } from '#agent/platform/feature.ts';
import { MAINTENANCE_SKILL } from '#agent/platform/peers/selection.ts';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import { runAsRoot } from '#agent/platform/workloads/root-script.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { type NodeProgress, nodeProgress } from './contract.ts';
import { stopped } from './errors.ts';
import { AUTOUPDATE_LIMITS as LIMITS } from './limits.ts';
import { nodeUpdate } from './operations.ts';
import { isCovered, mustBeOnline, type NodePolicy, type Records } from './records.ts';

const savedState = nodeProgress.extend({
  run: z.string(),
  /** The scheduled time that this update has used up. */
  slot: z.number(),
  mayReboot: z.boolean(),
  /** The services that were healthy, and the kernels that were installed, before the update. */
  healthy: z.array(z.string()),
  kernels: z.array(z.string()),
  isDrained: z.boolean(),
});
type State = z.infer<typeof savedState>;

export const hasEnded = ({ phase }: NodeProgress): boolean => phase === 'done' || phase === 'failed';

/** The recent time after `used` at which the policy allows an update. Any member can ask for one, so the node checks. */
export function openSlot({ cron, timezone, setAt }: NodePolicy, used: number, now: number): number | undefined {
  const since = Math.max(used, now - LIMITS.windowMs);
  const slot = setAt > since ? setAt : nextAfter({ cron }, since, timezone);
  return slot <= now + LIMITS.clockSkewMs ? Math.max(slot, now) : undefined;
}

/** `ProtectKernelModules` hides the folder from the agent. */
async function installedKernels(): Promise<string[]> {
  const listing = await runAsRoot({ script: '[ ! -d "$1" ] || ls "$1"', words: ['/lib/modules'] });
  return listing.split('\n').filter((name) => name !== '');
}

export class NodeUpdate {
  readonly #platform: Platform;
  readonly #records: Records;
  readonly #file: StateFile;
  #state: State | undefined;
  /** The phase that an earlier run of the agent had begun. */
  readonly #resumed: State | undefined;

  constructor(platform: Platform, records: Records) {
    this.#platform = platform;
    this.#records = records;
    this.#file = platform.state.file({ name: 'node-update.json', isCache: true });
    this.#state = this.#file.readJson((json) => savedState.parse(json)).value ?? undefined;
    this.#resumed = this.#state;
  }

  get progress(): NodeProgress | null {
    return this.#state === undefined ? null : nodeProgress.parse(this.#state);
  }

  /** Release 0.4 began its updates without an operation. */
  async resume(): Promise<void> {
    if (this.#state !== undefined && !hasEnded(this.#state)) await this.#start(this.#state);
  }

  /** Begins the update of this run, or reports on the one that has begun. */
  async request(run: string): Promise<NodeProgress> {
    const { members, clock, rpc } = this.#platform;
    const begun = (): NodeProgress | null =>
      this.#state !== undefined && (this.#state.run === run || !hasEnded(this.#state)) ? this.progress : null;
    const known = begun();
    if (known !== null) return known;
    const policy = (await this.#records.nodePolicy.get('nodes'))?.value;
    if (policy === undefined || !isCovered(policy, members.self())) throw stopped('no approved schedule covers it');
    const others = members.list().filter((node) => !node.self && mustBeOnline(policy, node));
    for (const { aid, name } of others) {
      const theirs = await rpc.call(aid, 'autoupdate.progress', {});
      if (theirs !== null && !hasEnded(theirs)) throw stopped(`${name} is still being updated`);
    }
    const healthy = await this.#healthyServices();
    const meanwhile = begun();
    if (meanwhile !== null) return meanwhile;
    const at = clock.wall();
    const slot = openSlot(policy, this.#state?.slot ?? 0, at);
    if (slot === undefined)
      throw stopped('its schedule allows no update now; `robonet auto-update nodes --now` starts one');
    const state: State = {
      run,
      slot,
      at,
      phase: 'draining',
      text: '',
      mayReboot: policy.mayReboot,
      healthy,
      kernels: [],
      isDrained: false,
    };
    this.#save(state);
    await this.#start(state);
    return nodeProgress.parse(state);
  }

  problems(): readonly Problem[] {
    const policy = this.#records.nodePolicy.local.get('nodes')?.value;
    if (this.#state?.phase !== 'failed' || policy === undefined || policy.setAt > this.#state.slot) return [];
    const text = `the unattended update of packages failed: ${this.#state.text}`;
    return [
      {
        code: 'AUTOUPDATE_FAILED',
        severity: 'warning',
        text,
        ...advise`Remove the cause, then run ${remedy('repairs', 'auto-update nodes --now', ['autoupdate.schedule-nodes', {}], { role: 'admin-key' })}.`,
      },
    ];
  }

  /** Performs the present phase. */
  async advance(signal: AbortSignal): Promise<void> {
    const state = this.#state;
    if (state === undefined || hasEnded(state)) return;
    const change = await this.#step(state, state === this.#resumed, signal).catch(
      (error: unknown) => ({ phase: 'failed', text: messageOf(error) }) as const,
    );
    signal.throwIfAborted();
    this.#save({ ...state, ...change });
  }

  fail(text: string): void {
    if (this.#state !== undefined && !hasEnded(this.#state)) this.#save({ ...this.#state, phase: 'failed', text });
  }

  async #start({ run }: State): Promise<void> {
    const platform = this.#platform;
    const { aid: node, name } = platform.members.self();
    try {
      const operations = await platform.use('operations');
      await operations.start(
        { kind: nodeUpdate.name, input: { node, name, run } },
        platform.authority.ofAgent('autoupdate'),
      );
    } catch (error) {
      this.fail(messageOf(error));
    }
  }

  async #step(state: State, isResumed: boolean, signal: AbortSignal): Promise<Partial<State>> {
    const { phase, mayReboot, kernels, healthy } = state;
    if (phase === 'draining') {
      if (!existsSync('/usr/bin/apt-get')) return { phase: 'done', text: 'skipped, because it has no apt' };
      return { phase: 'installing', kernels: await installedKernels(), isDrained: await this.#drain(healthy, signal) };
    }
    this.#setDrained(state.isDrained && phase !== 'checking');
    if (phase === 'checking') {
      await this.#awaitHealthy(healthy, signal);
      return { phase: 'done' };
    }
    const actions = await this.#platform.use('actions');
    if (phase === 'rebooting')
      return { phase: 'checking', text: `${state.text}; ${await actions.perform('reboot', isResumed)}` };
    const text = await actions.perform('update-packages', isResumed);
    // A new kernel creates that file only if unattended-upgrades is installed.
    const hasNewKernel = (await installedKernels()).some((kernel) => !kernels.includes(kernel));
    const needsReboot = hasNewKernel || existsSync('/run/reboot-required');
    return {
      phase: needsReboot && mayReboot ? 'rebooting' : 'checking',
      text: hasNewKernel ? `${text}; a new kernel needs a reboot` : text,
    };
  }

  /** Returns false if the workloads stay, because they have nowhere to go or one would leave its data behind. */
  async #drain(healthy: readonly string[], signal: AbortSignal): Promise<boolean> {
    const { workloads, members, clock } = this.#platform;
    const { aid } = members.self();
    const holdings = await workloads.holdings(aid);
    const wouldMove = (name: string): boolean => holdings.some((each) => each.name === name && each.blocks);
    const leavesData = holdings.some(
      ({ kind, name, folder }) => kind === 'service' && folder !== undefined && wouldMove(name),
    );
    if (leavesData || members.online().length === 1) return false;
    this.#setDrained(true);
    let fewest = Infinity;
    let deadline = Infinity;
    while (fewest > 0 && clock.mono() < deadline) {
      await clock.sleep(LIMITS.pollMs, { signal });
      const remaining = (await workloads.holdings(aid)).filter(({ blocks }) => blocks).length;
      if (remaining < fewest) deadline = clock.mono() + LIMITS.drainMs;
      fewest = Math.min(fewest, remaining);
    }
    await this.#awaitHealthy(healthy, signal);
    return true;
  }

  async #awaitHealthy(names: readonly string[], signal: AbortSignal): Promise<void> {
    const { api, clock } = this.#platform;
    const deadline = clock.mono() + LIMITS.recoveryMs;
    for (;;) {
      await clock.sleep(LIMITS.pollMs, { signal });
      const unhealthy = (await api.call('services.list', {})).filter(
        ({ name, state }) => names.includes(name) && state !== 'healthy',
      );
      if (unhealthy.length === 0) return;
      if (clock.mono() > deadline)
        throw stopped(`service ${unhealthy.map(({ name }) => name).join(', ')} is no longer healthy`);
    }
  }

  async #healthyServices(): Promise<string[]> {
    return (await this.#platform.api.call('services.list', {}))
      .filter(({ state }) => state === 'healthy')
      .map(({ name }) => name);
  }

  #setDrained(isDrained: boolean): void {
    this.#platform.announce({ skills: isDrained ? [MAINTENANCE_SKILL] : [] });
  }

  #save(state: State): void {
    this.#file.writeJson(state);
    this.#state = state;
    if (hasEnded(state)) this.#setDrained(false);
  }
}
