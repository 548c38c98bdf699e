/**
 * Watches this machine's hardware: conditions and devices every few seconds, capabilities hourly, and changes since the last start. It reports changes, and the runtime
 * announces them (PHYS-08).
 */
import { originOf } from './migrations.ts';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { listDeviceFiles, readAttachedDevices } from '#agent/lib/facts/attached-devices.ts';
import { readDevices } from '#agent/lib/facts/devices.ts';
import type { FactsRoot } from '#agent/lib/facts/facts-root.ts';
import type { HardwareRecord } from '#agent/lib/facts/facts.ts';
import { hasOnlyWifi } from '#agent/lib/facts/network.ts';
import { hasSlept } from '#agent/lib/facts/sleep.ts';
import { readCapabilities } from './public/read-capabilities.ts';
import { systemClock, type Timer } from '#agent/platform/time/clock.ts';
import { readConditions, readHardware } from './hardware.ts';
import { compareHardware, type HardwareDifference, hardwareChangedCondition } from './judge/compare-hardware.ts';
import { conditionChanges } from './judge/conditions.ts';
import { identifyProfile } from './public/profiles/identify-profile.ts';
import type { Loop } from '#agent/platform/health/health.ts';
import type { Log } from '#core/log/log.ts';
import type { FeatureState } from '#agent/platform/state/state.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { DAY, HOUR, MINUTE, SECOND, type Millis } from '#core/time/time.ts';
import type { Capabilities, Condition, Device, EventRecord } from '#mesh/node/state/views.ts';

/**
 * The interval between checks of the health conditions. It is well below the 10 s within which the whole mesh must
 * learn of a condition. One check takes under a millisecond (PHYS-09).
 */
const CONDITIONS_MS: Millis = 2 * SECOND;
const CAPABILITIES_MS: Millis = HOUR;
/** How long a hardware change is shown as a condition. */
const CHANGE_SHOWN_MS: Millis = DAY;
/** The smallest step of the wall clock between two polls that counts as the clock being set. */
const CLOCK_STEP_MS_MIN: Millis = 60 * SECOND;
const RECORD_NAME = 'hardware.json';

/** An event of the agent itself, before the mesh stamps it. */
export interface OwnEvent {
  readonly code: string;
  readonly severity: EventRecord['severity'];
  readonly text: string;
  readonly data?: EventRecord['data'];
}

export interface HardwareWatchOptions {
  readonly facts: FactsRoot;
  readonly stateDirectory: string;
  readonly state: FeatureState;
  readonly agentVersion: string;
  /** The kind of the identity's hardware binding. Default: `soft`. */
  readonly bindingKind?: string;
  readonly onChange: (capabilities: Capabilities, conditions: readonly Condition[]) => void;
  readonly onEvent: (event: OwnEvent) => void;
  /** Called at every poll, for callers that would otherwise need their own timer. */
  readonly onLook?: () => void;
  readonly log: Log;
  readonly loop: (activity: string) => Pick<Loop, 'run'>;
}

export class HardwareWatch {
  readonly #options: HardwareWatchOptions;
  readonly #record: HardwareRecord;
  readonly #timers: Timer[] = [];
  #capabilities: Capabilities;
  #conditions: readonly Condition[];
  /** The wall clock minus the monotonic one, at the last poll. */
  #wallOffset = systemClock.wall() - systemClock.mono();
  /** The device files that were present when the hardware devices were last read. */
  #deviceFiles: readonly string[] | undefined;
  #deviceSkills: readonly string[];

  private constructor(
    options: HardwareWatchOptions,
    record: HardwareRecord,
    capabilities: Capabilities,
    conditions: readonly Condition[],
  ) {
    this.#options = options;
    this.#record = record;
    this.#deviceSkills = record.devices;
    this.#capabilities = capabilities;
    this.#conditions = conditions;
  }

  /** Reads the hardware, compares it with the last start, and stores it. */
  static async open(options: HardwareWatchOptions): Promise<HardwareWatch> {
    const record = readHardware(options.facts);
    const capabilities = {
      ...(await readCapabilities(options.facts, options.agentVersion)),
      origin: originOf(options, join(options.stateDirectory, RECORD_NAME)),
    };
    const difference = compareWithLast(options, record);
    const now = systemClock.wall();
    const changed = difference === null ? null : hardwareChangedCondition(difference, now);
    const watch = new HardwareWatch(options, record, capabilities, changed === null ? [] : [changed]);
    if (difference !== null && difference.changes.length > 0) options.onEvent(changeEvent(difference));
    watch.#poll();
    options.onChange(watch.#capabilities, watch.#conditions);
    return watch;
  }

  get capabilities(): Capabilities {
    return this.#capabilities;
  }

  get conditions(): readonly Condition[] {
    return this.#conditions;
  }

  /** Which profile the hardware fits, and why. */
  get profileReason(): string {
    return identifyProfile(this.#record).reason;
  }

  /** Returns the attached hardware devices as they are now, and calls `onChange` if they have changed. */
  devices(): readonly Device[] {
    const { facts, onChange } = this.#options;
    const { devices: known = [], skills } = this.#capabilities;
    const files = listDeviceFiles(facts);
    if (isDeepStrictEqual(files, this.#deviceFiles)) return known;
    this.#deviceFiles = files;
    const devices = readAttachedDevices(facts);
    if (isDeepStrictEqual(devices, known)) return known;
    const others = skills.filter((skill) => !this.#deviceSkills.includes(skill));
    this.#deviceSkills = readDevices(facts);
    this.#capabilities = {
      ...this.#capabilities,
      devices,
      skills: [...new Set([...others, ...this.#deviceSkills])].sort(),
    };
    onChange(this.#capabilities, this.#conditions);
    return devices;
  }

  start(): void {
    const { loop, onLook } = this.#options;
    const repeat = (activity: string, intervalMs: Millis, work: () => Promise<void> | void): void => {
      const reporting = loop(activity);
      this.#timers.push(systemClock.every(intervalMs, () => void reporting.run(work)).unref());
    };
    repeat('reading the sensors', CONDITIONS_MS, () => {
      this.#poll();
      onLook?.();
    });
    repeat('reading the network links', MINUTE, () => this.#readLinks());
    repeat('reading the hardware', CAPABILITIES_MS, () => this.#readCapabilities());
  }

  stop(): void {
    for (const timer of this.#timers) clearInterval(timer);
  }

  /** Clears the `hardware-changed` condition once a person has admitted the machine as it is now (PHYS-08). */
  acknowledge(): void {
    const now = systemClock.wall();
    this.#adopt(
      this.#conditions.map((condition) =>
        condition.kind === 'hardware-changed' && condition.until === null ? { ...condition, until: now } : condition,
      ),
    );
  }

  #poll(): void {
    this.devices();
    if (this.#capabilities.sleeps !== true && hasSlept(this.#options.facts)) {
      this.#capabilities = { ...this.#capabilities, sleeps: true };
      this.#options.onChange(this.#capabilities, this.#conditions);
    }
    const { wall: now, mono } = systemClock.now();
    this.#followClock(now - mono);
    const before = this.#conditions.filter(
      (condition) => condition.kind !== 'hardware-changed' || now - condition.since < CHANGE_SHOWN_MS,
    );
    this.#adopt(readConditions(this.#options.facts, identifyProfile(this.#record).profile, before, now));
  }

  /** Moves the conditions' times when the clock is set, so that their durations stay true. */
  #followClock(wallOffset: Millis): void {
    const stepMs = Math.round(wallOffset - this.#wallOffset);
    this.#wallOffset = wallOffset;
    if (Math.abs(stepMs) < CLOCK_STEP_MS_MIN || this.#conditions.length === 0) return;
    this.#conditions = this.#conditions.map((condition) => ({
      ...condition,
      since: condition.since + stepMs,
      until: condition.until === null ? null : condition.until + stepMs,
    }));
    this.#options.onChange(this.#capabilities, this.#conditions);
  }

  #adopt(after: readonly Condition[]): void {
    const { started, ended, worsened } = conditionChanges(this.#conditions, after);
    this.#conditions = after;
    for (const condition of started) this.#options.onEvent(conditionEvent('CONDITION_BEGAN', condition));
    for (const condition of worsened) this.#options.onEvent(conditionEvent('CONDITION_WORSENED', condition));
    for (const condition of ended) this.#options.onEvent(conditionEvent('CONDITION_ENDED', condition));
    if (started.length + ended.length + worsened.length > 0) this.#options.onChange(this.#capabilities, after);
  }

  #readLinks(): void {
    const { wireless: wasWireless = false, ...others } = this.#capabilities;
    const isWireless = hasOnlyWifi(this.#options.facts);
    if (isWireless === wasWireless) return;
    this.#capabilities = isWireless ? { ...others, wireless: true } : others;
    this.#options.onChange(this.#capabilities, this.#conditions);
  }

  async #readCapabilities(): Promise<void> {
    const { origin } = this.#capabilities;
    const capabilities = await readCapabilities(this.#options.facts, this.#options.agentVersion);
    this.#capabilities = { ...capabilities, ...(origin && { origin }) };
    this.#options.onChange(this.#capabilities, this.#conditions);
  }
}

/**
 * Stores the hardware record, and returns how it differs from the last start's, or null. A disk error is only logged,
 * because the status needs this feature.
 */
function compareWithLast(
  { stateDirectory, state, log, bindingKind }: HardwareWatchOptions,
  record: HardwareRecord,
): HardwareDifference | null {
  const file = state.file({ name: RECORD_NAME, path: join(stateDirectory, RECORD_NAME), isCache: true });
  try {
    const before = file.readJson((json) => json as HardwareRecord).value;
    if (JSON.stringify(before) === JSON.stringify(record)) return null;
    file.writeJson(record);
    return before === undefined ? null : compareHardware(before, record, bindingKind);
  } catch (error) {
    log('warning', `the hardware record in ${file.path} cannot be compared: ${messageOf(error)}`);
    return null;
  }
}

function changeEvent(difference: HardwareDifference): OwnEvent {
  const data = Object.fromEntries(
    difference.changes.flatMap(({ what, before, after }) => [
      [`${what}: before`, before],
      [`${what}: after`, after],
    ]),
  );
  return {
    code: 'HARDWARE_CHANGED',
    severity: difference.identityChanged ? 'critical' : 'warning',
    text: difference.text.replaceAll('\n', '; '),
    data,
  };
}

function conditionEvent(code: string, condition: Condition): OwnEvent {
  const { kind, value, worst, unit, since, until } = condition;
  return {
    code,
    severity: code === 'CONDITION_ENDED' ? 'info' : condition.severity,
    text: condition.text,
    data: { kind, value, worst, unit, since, until },
  };
}
