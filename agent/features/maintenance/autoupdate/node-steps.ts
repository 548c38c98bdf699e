/** The phases of this node's update. Each returns what changes in the saved state, and can be repeated. */
import { withoutRefused, withoutSources } from '#agent/features/work/actions/public/update-omissions.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { MAINTENANCE_SKILL } from '#agent/platform/peers/selection.ts';
import { type Download, PACKAGES, type Packages } from '#agent/platform/system/packages.ts';
import { POWER } from '#agent/platform/system/power.ts';
import { SYSTEM_UNDO } from '#agent/platform/system/undo.ts';
import { ignoreFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { type Baseline, takeBaseline, takePodmanBaseline } from './baseline.ts';
import { stopped } from './public/errors.ts';
import { AUTOUPDATE_LIMITS as LIMITS } from './limits.ts';
import { hasEnded, type State } from './node-state.ts';
import type { SystemTrial } from './system-trial.ts';
import { systemSkills } from './public/system-state.ts';

const NAMES_SHOWN = 5;

type Change = Promise<Partial<State>>;

export class NodeSteps {
  readonly #platform: Platform;
  readonly #trial: SystemTrial;
  readonly #packages: Packages;

  constructor(platform: Platform, trial: SystemTrial) {
    this.#platform = platform;
    this.#trial = trial;
    this.#packages = platform.machine.use(PACKAGES);
  }

  async perform(state: State, signal: AbortSignal): Change {
    const { phase, preparation } = state;
    const boot = this.#platform.machine.use(POWER).bootId();
    const hasRebooted = state.boot !== boot;
    // On a node that can undo the update, the checks include its apps, so the apps must be able to return first.
    const needsApps = phase === 'checking' && this.#trial.isPossible;
    this.announce(state, state.isDrained && !needsApps);
    if (phase === 'checking') return this.#check(state, signal);
    if (phase === 'rebooting') return this.#reboot(state, hasRebooted);
    if (preparation === 'downloading') return { ...(await this.#download(state, signal)), boot };
    if (hasRebooted) return this.#beginAgain(state, signal);
    if (preparation === 'copying') return this.#copy(state);
    if (phase === 'installing') return this.#install(state);
    return { phase: 'installing', isDrained: await this.#drain(state, signal) };
  }

  announce(state: State, isDrained = false): void {
    const update = { state: hasEnded(state) ? state.phase : 'running', startedAt: state.at };
    const skills = systemSkills({ update, needsReboot: hasEnded(state) && this.#packages.needsReboot() });
    const takesNoWork = isDrained || state.isCordoned === true;
    this.#platform.announce({ skills: takesNoWork ? [MAINTENANCE_SKILL, ...skills] : skills });
  }

  async #download(state: State, signal: AbortSignal): Change {
    if (!this.#packages.hasApt())
      return { phase: state.packages === undefined ? 'done' : 'failed', text: 'skipped, because it has no apt' };
    // An earlier update may have been cancelled, or be in its first boot.
    while (this.#packages.isUpgrading()) await this.#platform.clock.sleep(LIMITS.pollMs, { signal });
    const earlier = await this.#trial.judge(signal);
    if (earlier?.wasInterrupted === false) throw stopped(earlier.text);
    const download = await this.#packages.download(state.packages ?? []);
    if (download.skippedSources.length > 0) await this.#reportOmissions();
    const hasUpdates = download.count > 0 || download.isUnfinished;
    const { rejected } = state;
    if (download.count > 0 && rejected?.digest === download.digest)
      throw stopped(`it was not repeated, because the same packages have failed before: ${rejected.text}`);
    // The repair of an interrupted installation may have finished it.
    const text = hasUpdates || state.text === '' ? outcomeOf(download) : state.text;
    const found = { text, hasUpdates, digest: download.digest };
    if (hasUpdates && this.#trial.isPossible)
      return { ...found, preparation: 'copying', before: state.before ?? (await takeBaseline(this.#platform)) };
    const isDisruptive = hasUpdates || (state.mayReboot && this.#packages.needsReboot());
    const before = state.before ?? (hasUpdates ? await takePodmanBaseline(this.#platform) : undefined);
    const phase = isDisruptive ? afterPreparation(state) : 'installing';
    return { ...found, before, preparation: undefined, phase };
  }

  async #copy(state: State): Change {
    const protection = await this.#trial.begin(state.before ?? (await takeBaseline(this.#platform)));
    const isAsPlanned = protection === this.#platform.machine.use(SYSTEM_UNDO).protection();
    const text = isAsPlanned ? state.text : `${state.text}; no fallback kernel, because apt could not install GRUB`;
    return { text, preparation: undefined, phase: afterPreparation(state) };
  }

  async #install({ packages = [], hasUpdates, mayReboot, text: expected }: State): Change {
    const identity = { kind: 'action', name: 'update-packages' } as const;
    let refused: readonly string[] = [];
    try {
      if (hasUpdates) refused = await this.#platform.workloads.track(identity, this.#packages.upgrade(packages));
    } catch (error) {
      return { phase: 'checking', failure: messageOf(error) };
    }
    if (refused.length > 0) await this.#reportOmissions();
    const text = refused.length > 0 ? withoutRefused(expected, refused) : expected;
    if (!this.#packages.needsReboot()) return { phase: 'checking', text };
    return mayReboot ? { phase: 'rebooting', text } : { phase: 'checking', text: `${text}; a reboot is required` };
  }

  /** The feature `board` names in `status` what apt has left out. By itself, it would start only minutes later. */
  async #reportOmissions(): Promise<void> {
    await this.#platform.use('board').catch(ignoreFault);
  }

  async #beginAgain(state: State, signal: AbortSignal): Change {
    const rejection = await this.#trial.judge(signal);
    const interruptions = state.interruptions + Number(state.phase !== 'draining');
    if (rejection?.wasInterrupted === false || interruptions > LIMITS.interruptionsMax)
      throw stopped(rejection?.text ?? 'the machine stopped during each attempt to install it');
    return { phase: 'draining', preparation: 'downloading', interruptions };
  }

  async #reboot({ text }: State, hasRebooted: boolean): Change {
    const actions = await this.#platform.use('actions');
    // The update may be why the other voters seem to be offline, so the checks also run after a refused reboot.
    if (!hasRebooted) return { phase: 'checking', failure: await actions.reboot(false).catch(messageOf) };
    // Any restart counts as the reboot, also a power cut.
    await actions.reboot(true).catch(ignoreFault);
    return { phase: 'checking', text: `${text}; rebooted` };
  }

  async #check(state: State, signal: AbortSignal): Change {
    const { failure, healthy, before } = state;
    const rejection = await this.#trial.judge(signal, failure);
    if (rejection?.wasInterrupted === true && failure === undefined) return this.#beginAgain(state, signal);
    const cause = rejection?.text ?? failure;
    const damage = this.#trial.isPossible ? undefined : await this.#lastingDamage(before, signal);
    if (damage !== undefined) {
      const isCordoned = state.isDrained || state.isCordoned === true;
      const effect = isCordoned ? '; it gets no apps until that works again' : '';
      const text = `${damage} afterwards, and this system cannot undo an update${effect}`;
      return { phase: 'failed', isCordoned, text: cause === undefined ? text : `${cause}; ${text}` };
    }
    if (cause !== undefined) throw stopped(cause);
    this.announce({ ...state, isCordoned: false });
    if (healthy.length > 0) await this.#awaitHealthy(healthy, signal);
    return { phase: 'done', isCordoned: false };
  }

  /**
   * Moves the workloads off this node. Returns false if they stay, because they have nowhere to go or a service would
   * leave its data behind.
   */
  async #drain(state: State, signal: AbortSignal): Promise<boolean> {
    const { workloads, members, clock } = this.#platform;
    const { aid } = members.self();
    const holdings = await workloads.holdings(aid);
    const wouldMove = (name: string): boolean => holdings.some((each) => each.name === name && each.blocks);
    const leavesData = holdings.some(
      ({ kind, name, folder }) => kind === 'service' && folder !== undefined && wouldMove(name),
    );
    if (leavesData || members.online().length === 1) return false;
    this.announce(state, true);
    let fewest = Infinity;
    let deadline = Infinity;
    while (fewest > 0 && clock.mono() < deadline) {
      await clock.sleep(LIMITS.pollMs, { signal });
      const remaining = (await workloads.holdings(aid)).filter(({ blocks }) => blocks).length;
      if (remaining < fewest) deadline = clock.mono() + LIMITS.drainMs;
      fewest = Math.min(fewest, remaining);
    }
    await this.#awaitHealthy(state.healthy, signal);
    return true;
  }

  async #lastingDamage(before: Baseline | undefined, signal: AbortSignal): Promise<string | undefined> {
    const { clock } = this.#platform;
    const beganAt = clock.mono();
    for (;;) {
      const regression = before && (await this.#trial.checks.firstRegression(before));
      if (regression === undefined || clock.mono() - beganAt > regression.graceMs) return regression?.text;
      await clock.sleep(LIMITS.checkMs, { signal });
    }
  }

  async #awaitHealthy(names: readonly string[], signal: AbortSignal): Promise<void> {
    const { api, clock } = this.#platform;
    const deadline = clock.mono() + LIMITS.recoveryMs;
    for (;;) {
      await clock.sleep(LIMITS.pollMs, { signal });
      const unhealthy = (await api.call('services.list', {})).filter(
        ({ name, state }) => names.includes(name) && state !== 'healthy' && state !== 'exited',
      );
      if (unhealthy.length === 0) return;
      if (clock.mono() > deadline)
        throw stopped(`service ${unhealthy.map(({ name }) => name).join(', ')} is no longer healthy`);
    }
  }
}

/** Returns the phase that follows the preparation. `update-packages` skips draining, because it moves no workloads. */
const afterPreparation = ({ packages }: State): State['phase'] => (packages === undefined ? 'draining' : 'installing');

function outcomeOf(download: Download): string {
  const { skippedSources } = download;
  const packages = describePackages(download);
  return skippedSources.length === 0 ? packages : withoutSources(packages, skippedSources.slice(0, NAMES_SHOWN));
}

function describePackages({ count, keptBack }: Download): string {
  if (count + keptBack.length === 0) return 'nothing to update';
  const updated = `${String(count)} package${count === 1 ? '' : 's'} updated`;
  const names = [...keptBack.slice(0, NAMES_SHOWN), ...(keptBack.length > NAMES_SHOWN ? ['…'] : [])];
  return keptBack.length === 0 ? updated : `${updated}; ${String(keptBack.length)} kept back: ${names.join(', ')}`;
}
