/**
 * This node's update of packages, on a schedule or by `update-packages`. Each phase is saved, so a restarted agent
 * continues it.
 */
import { Mutex } from 'async-mutex';
import { quorumSurvives } from '#agent/features/cluster/members/public/rollout/rule.ts';
import { dueOf } from '#agent/features/work/workflows/public/timing.ts';
import type { Platform, Problem } from '#agent/platform/feature.ts';
import { isOftenAway } from '#agent/platform/peers/absence.ts';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import { PACKAGES } from '#agent/platform/system/packages.ts';
import { POWER } from '#agent/platform/system/power.ts';
import { SYSTEM_UNDO } from '#agent/platform/system/undo.ts';
import { CONTAINERS_SKILL } from '#agent/platform/workloads/containers.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { type NodeProgress, nodeProgress, type TurnReport } from './contract.ts';
import { stopped } from './public/errors.ts';
import { AUTOUPDATE_LIMITS as LIMITS } from './limits.ts';
import { hasEnded, problemOf, problemOfCheck, savedState, type State } from './node-state.ts';
import { NodeSteps } from './node-steps.ts';
import { nodeUpdate } from './operations.ts';
import { isCovered, mustBeOnline, type NodePolicy, nodePolicyOf, type Records, UPDATE_OF_PACKAGES } from './records.ts';
import { SystemTrial } from './system-trial.ts';

/**
 * Returns the scheduled time to record as used if the policy allows an update now, or else undefined. Any node can
 * request an update, so the updated node checks this itself. `used` is the last time that was used, and `lateMsMax` is
 * how long after a scheduled time the update may begin.
 */
export function openSlot(
  { cron, timezone, setAt }: NodePolicy,
  used: number,
  now: number,
  lateMsMax: number,
): number | undefined {
  const latest = now + LIMITS.clockSkewMs;
  const isJustSet = setAt > Math.max(used, now - lateMsMax);
  if (isJustSet) return setAt <= latest ? Math.max(setAt, now) : undefined;
  const tolerances = { lateMsMax: lateMsMax + LIMITS.clockSkewMs };
  const due = dueOf({ cron, catch_up: 'none' }, used, latest, timezone, tolerances);
  return due.kind === 'run' ? Math.max(due.at, now) : undefined;
}

const postponed = (hold: string): string => `postponed, because it waits for ${hold}`;

/** Records that the packages of a failed update are the likely cause. */
function withRejection(state: State): State {
  const { digest, text } = state;
  return digest === undefined ? state : { ...state, rejected: { digest, text } };
}

export class NodeUpdate {
  readonly #platform: Platform;
  readonly #records: Records;
  readonly #file: StateFile;
  readonly #trial: SystemTrial;
  readonly #steps: NodeSteps;
  /** Serializes `advance` and `review`, which both decide whether to keep the updated system. */
  readonly #oneAtATime = new Mutex();
  #state: State | undefined;

  constructor(platform: Platform, records: Records) {
    this.#platform = platform;
    this.#records = records;
    this.#file = platform.state.file({ name: 'node-update.json', isCache: true });
    this.#state = this.#file.readJson((json) => savedState.parse(json)).value ?? undefined;
    this.#trial = new SystemTrial(platform);
    this.#steps = new NodeSteps(platform, this.#trial);
  }

  get run(): string | undefined {
    return this.#state?.run;
  }

  get preparation(): State['preparation'] {
    return this.#state?.preparation;
  }

  get progress(): NodeProgress | null {
    if (this.#state === undefined) return null;
    const progress = nodeProgress.parse(this.#state);
    // Until the end, the text is only the expected result.
    return hasEnded(progress) ? progress : { ...progress, text: '' };
  }

  /**
   * Continues an unfinished update after the agent starts. Also starts its operation, if it has none.
   */
  async resume(): Promise<void> {
    if (this.#state === undefined) return;
    if (hasEnded(this.#state)) this.#steps.announce(this.#state);
    else await this.#start(this.#state);
  }

  /** Begins the update of this run, or reports on the one that has begun. */
  async request(run: string, isUnattended: boolean): Promise<TurnReport> {
    const { members, clock, rpc } = this.#platform;
    const begun = (): NodeProgress | null =>
      this.#state !== undefined && (this.#state.run === run || !hasEnded(this.#state)) ? this.progress : null;
    const known = begun();
    if (known !== null) return { ...known, isDownloading: this.preparation === 'downloading' };
    // This read waits until the node's copy of the store is current.
    await this.#records.nodePolicy.get('nodes');
    const policy = nodePolicyOf(this.#platform, this.#records);
    if (policy === undefined || !isCovered(policy, members.self())) throw stopped('no approved schedule covers it');
    const others = members
      .list()
      .filter((node) => !node.self && mustBeOnline(this.#platform, this.#records, policy, node));
    for (const { aid, name } of others) {
      const theirs = await rpc.call(aid, 'autoupdate.progress', {});
      if (theirs !== null && !hasEnded(theirs)) throw stopped(`${name} is still being updated`);
      // A repeated run contacts the nodes in another order if the voters have changed.
      if (theirs?.phase === 'failed' && theirs.run === run) throw stopped(`it failed on ${name}: ${theirs.text}`);
    }
    if (!quorumSurvives(members.self(), members.list()))
      throw stopped('the quorum needs it while another voter is offline');
    const hold = await this.#hold(isUnattended);
    if (hold !== undefined) return { at: clock.wall(), phase: 'done', text: postponed(hold), isPostponed: true };
    const healthy = await this.#healthyServices();
    const lateMsMax = (await this.#mayBeLate()) ? Infinity : LIMITS.windowMs;
    const meanwhile = begun();
    if (meanwhile !== null) return meanwhile;
    const slot = openSlot(policy, this.#state?.slot ?? 0, clock.wall(), lateMsMax);
    const isBehind = policy.setAt > clock.wall() + LIMITS.clockSkewMs;
    if (slot === undefined && isBehind)
      throw stopped('its clock is behind the one that set the schedule; correct the time, and set the schedule again');
    if (slot === undefined)
      throw stopped('its schedule allows no update now; `robonet auto-update nodes --now` starts one');
    const progress = await this.#begin({
      run,
      slot,
      mayReboot: policy.mayReboot,
      rejected: isUnattended ? this.#state?.rejected : undefined,
      healthy,
      before: this.#unmetBaseline(),
    });
    return { ...progress, isDownloading: true };
  }

  /**
   * Begins the update for an approved `update-packages`, or reports on it if it has begun. Such an update reboots only
   * to undo itself.
   */
  async order(run: string, packages: readonly string[]): Promise<NodeProgress> {
    const state = this.#state;
    if (state?.run === run && state.packages !== undefined) return state;
    if (state !== undefined && !hasEnded(state)) throw stopped('another update of its packages is under way');
    // Once the owner has removed Podman, the update no longer requires Podman to work.
    const hasPodman = this.#platform.members.self().capabilities?.skills.includes(CONTAINERS_SKILL) === true;
    const before = hasPodman ? this.#unmetBaseline() : undefined;
    return this.#begin({ run, slot: state?.slot ?? 0, mayReboot: false, healthy: [], packages: [...packages], before });
  }

  problems(): readonly Problem[] {
    const { failure } = this.#trial.checks;
    if (failure !== undefined) return [problemOfCheck(failure, this.#trial.isPossible)];
    const policy = nodePolicyOf(this.#platform, this.#records);
    const problem = this.#state && problemOf(this.#state, policy, this.#platform.members.self().name);
    return problem === undefined ? [] : [problem];
  }

  /** Performs the update's current phase, and saves the resulting state. */
  advance(signal: AbortSignal): Promise<void> {
    return this.#oneAtATime.runExclusive(async () => {
      const state = this.#state;
      if (state === undefined || hasEnded(state)) return;
      if (await this.#isPostponed(state, signal)) return;
      const change = await this.#steps
        .perform(state, signal)
        .catch((error: unknown) => ({ phase: 'failed', text: messageOf(error) }) as const);
      signal.throwIfAborted();
      const next = { ...state, ...change };
      const hasInstalled = state.phase !== 'draining';
      this.#save(next.phase === 'failed' && hasInstalled ? withRejection(next) : next);
      await this.#trial.endIfRejected();
    });
  }

  /**
   * Checks the system after a cancelled update, and in the first boot after a finished update. Records a rejection as a
   * failure.
   */
  async review(): Promise<void> {
    const { machine, signal } = this.#platform;
    const state = this.#state;
    if (state === undefined || !hasEnded(state) || machine.use(PACKAGES).isUpgrading()) return;
    await this.#oneAtATime.runExclusive(async () => {
      const rejection = await this.#trial.judge(signal);
      if (rejection === undefined || this.#state !== state) return;
      // The schedule may have changed since, so the failure is reported like that of `update-packages`.
      this.#save(
        withRejection({ ...state, phase: 'failed', text: rejection.text, preparation: undefined, packages: [] }),
      );
      await this.#trial.endIfRejected();
    });
  }

  async uncordonIfRepaired(): Promise<void> {
    const state = this.#state;
    if (state?.isCordoned !== true || !hasEnded(state)) return;
    const works = await this.#platform.machine.use(SYSTEM_UNDO).works('containers');
    if (works && this.#state === state) this.#save({ ...state, isCordoned: false });
  }

  fail(text: string): void {
    if (this.#state !== undefined && !hasEnded(this.#state)) this.#save({ ...this.#state, phase: 'failed', text });
  }

  /** Returns the text of the hold or window that postpones an update. Undefined if this node may be interrupted now. */
  async #hold(isUnattended: boolean): Promise<string | undefined> {
    const holds = await this.#platform.use('holds');
    return (await holds.check(this.#platform.members.self().aid, { what: UPDATE_OF_PACKAGES, isUnattended }))?.text;
  }

  /** Whether this node may update after the scheduled time, because it is often offline or has a weekly window. */
  async #mayBeLate(): Promise<boolean> {
    const { api, members } = this.#platform;
    if (isOftenAway(this.#platform, members.self())) return true;
    const [own] = await api.call('holds.list', { node: members.self().aid });
    return own?.window != null;
  }

  /**
   * Whether a hold that was taken after the update began postpones the next phase. A scheduled update that has changed
   * nothing yet then ends as postponed; any other update waits.
   */
  async #isPostponed(state: State, signal: AbortSignal): Promise<boolean> {
    const { machine, clock } = this.#platform;
    const { phase, preparation, packages } = state;
    const isOrderedInstallation = phase === 'installing' && packages !== undefined && state.hasUpdates;
    const interrupts = phase === 'draining' || phase === 'rebooting' || isOrderedInstallation;
    if (!interrupts || preparation !== undefined) return false;
    const hasBegun = state.boot !== machine.use(POWER).bootId() || machine.use(PACKAGES).isUpgrading();
    const hold = hasBegun ? undefined : await this.#hold(false);
    if (hold === undefined) return false;
    // Clearing `run` and `slot` lets the next request begin the update again.
    if (phase === 'draining') this.#save({ ...state, phase: 'done', text: postponed(hold), run: '', slot: 0 });
    else await clock.sleep(LIMITS.checkMs, { signal });
    return true;
  }

  /**
   * Returns the baseline of a failed update that could not be undone, so that the next update must meet it. Otherwise
   * each further run would find nothing to update here, succeed, and break the next node.
   */
  #unmetBaseline(): State['before'] {
    const mayBeBroken = this.#state?.phase === 'failed' && !this.#trial.isPossible;
    return mayBeBroken ? this.#state?.before : undefined;
  }

  async #begin(
    given: Pick<State, 'before' | 'healthy' | 'mayReboot' | 'packages' | 'rejected' | 'run' | 'slot'>,
  ): Promise<NodeProgress> {
    const state: State = {
      ...given,
      at: this.#platform.clock.wall(),
      phase: 'draining',
      preparation: 'downloading',
      text: '',
      isDrained: false,
      isCordoned: given.before && this.#state?.isCordoned,
      interruptions: 0,
      hasUpdates: true,
    };
    this.#save(state);
    await this.#start(state);
    return nodeProgress.parse(state);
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

  async #healthyServices(): Promise<string[]> {
    return (await this.#platform.api.call('services.list', {}))
      .filter(({ state }) => state === 'healthy')
      .map(({ name }) => name);
  }

  #save(state: State): void {
    this.#file.writeJson(state);
    this.#state = state;
    this.#trial.checks.failure = undefined;
    if (hasEnded(state)) this.#steps.announce(state);
  }
}
