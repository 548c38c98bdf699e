/** Keeps one plugin running on this node: checks it, starts it, replaces it with new versions, and restarts it after crashes. */
import { join } from 'node:path';
import type { Platform } from '#agent/platform/feature.ts';
import { isSystemStopping } from '#agent/platform/workloads/shutdown.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { diskRefusalOf } from '#core/node/disk.ts';
import { isDiskFull } from '#core/node/full-disk.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import { backoffMs } from '#core/time/backoff.ts';
import type { Entry } from '#mesh/store/types.ts';
import { type Author, type NodeReport, type Release, settings } from '../model/schemas.ts';
import { errors } from '../model/errors.ts';
import { PLUGIN_LIMITS as LIMITS } from '../model/limits.ts';
import type { PackageCache } from '../storage/package-cache.ts';
import { admit, checkAuthor, checkGrant } from '../package/admission.ts';
import { isJavaScript, MANIFEST_FILE } from '../model/manifest.ts';
import type { Package } from '../package/package.ts';
import type { Installation, Records } from '../storage/records.ts';
import { describeTier, type Tier } from '../model/tiers.ts';
import { Activity } from './activity.ts';
import { createBroker } from './broker.ts';
import { executableRuntime } from './executable.ts';
import { HostProcess } from './host-process.ts';
import { Instance, isOverQuota } from './instance.ts';
import type { Launcher } from './launcher.ts';
import type { Runtime } from './runtime.ts';

export interface Parts {
  readonly platform: Platform;
  readonly records: Records;
  readonly cache: PackageCache;
  readonly launcher: Launcher;
}

export class Supervisor {
  readonly activity: Activity;
  /** The instance that serves new calls, if any. After a refused or failed upgrade, this is still the old version. */
  active: Instance | undefined;
  /** A description of the change, if the plugin's files on disk no longer match their digest. */
  tampering: string | undefined;
  /** Why this node has disabled the plugin, if it has. Cleared when the installation changes. */
  disabledFor: string | undefined;
  state: NodeReport['state'] = 'starting';
  detail: string | null = null;
  entry: Entry<Installation>;
  readonly #parts: Parts;
  readonly #folder: string;
  readonly #onChange: () => void;
  readonly #instances = new Set<Instance>();
  #starting: { readonly done: Promise<void>; readonly abort: AbortController } | undefined;
  #crashTimes: number[] = [];
  #startAt = 0;
  #collectAt = 0;
  #alteredDigest = '';

  constructor(parts: Parts, entry: Entry<Installation>, folder: string, onChange: () => void) {
    this.#parts = parts;
    this.entry = entry;
    this.#folder = folder;
    this.#onChange = onChange;
    this.activity = new Activity(join(folder, 'behaviour.json'), (attempt, isNew) => this.#onDenial(attempt, isNew));
  }

  /** Adopts the latest installation record, and checks that the plugin's manifest on disk is unchanged. */
  inspect(entry: Entry<Installation>): void {
    if (entry.revision !== this.entry.revision) {
      if (this.tampering !== undefined) this.#parts.cache.setAside(this.#alteredDigest);
      this.#starting?.abort.abort();
      this.tampering = undefined;
      this.disabledFor = undefined;
      this.#crashTimes = [];
      this.#startAt = 0;
      this.#set('starting', null);
    }
    this.entry = entry;
    const { active } = this;
    if (active !== undefined && !this.#parts.cache.hasManifest(active.release.digest, active.manifestBytes))
      this.#onAltered(active.release, MANIFEST_FILE);
  }

  reconcile(authors: readonly Author[], suspension: string | undefined): void {
    const disabled = this.#parts.records.whyDisabled(this.entry) ?? this.disabledFor;
    if (suspension !== undefined || disabled !== undefined) {
      void this.stop();
      return this.#set(suspension === undefined ? 'disabled' : 'suspended', suspension ?? disabled ?? null);
    }
    try {
      if (this.active !== undefined) checkAuthor(this.active.release, authors);
    } catch (error) {
      void this.stop();
      this.#refuse(error);
    }
    this.#collect();
    if (this.#starting !== undefined || systemClock.mono() < this.#startAt) return;
    if (this.active?.release.digest === this.entry.value.releases[0].digest) return this.#set('running', null);
    const abort = new AbortController();
    const done = this.#start(authors, abort.signal).finally(() => {
      this.#starting = undefined;
      this.#onChange();
    });
    this.#starting = { done, abort };
  }

  /** Stops every instance of the plugin. With `drain`, calls in progress finish first. */
  async stop(mode: 'drain' | 'now' = 'now'): Promise<void> {
    this.#starting?.abort.abort();
    this.active = undefined;
    await Promise.all([this.#starting?.done, ...[...this.#instances].map((instance) => this.#retire(instance, mode))]);
  }

  async #retire(instance: Instance, mode: 'drain' | 'now'): Promise<void> {
    await (mode === 'drain' ? instance.drain() : instance.stop());
    this.#instances.delete(instance);
  }

  async #start(authors: readonly Author[], signal: AbortSignal): Promise<void> {
    const { platform, records, cache } = this.#parts;
    const { key: name, value } = this.entry;
    const [wanted] = value.releases;
    const startedAt = systemClock.mono();
    try {
      if (cache.load(wanted.digest) === 'altered') return this.#onAltered(wanted, 'a file');
      const loaded = await cache.obtain(wanted.digest, value.nodes);
      const release = admit(loaded, authors, null);
      if (release.manifest.name !== name)
        throw new Fault(errors.pluginRefused, `name check failed: the package of ${name} is ${release.manifest.name}`);
      checkGrant(release, records.grantsOf(value), platform.members.self().aid);
      signal.throwIfAborted();
      this.activity.observe(release.digest);
      const instance = await this.#launch(loaded, release, signal);
      if (signal.aborted) return await instance.stop();
      if (this.active !== undefined) void this.#retire(this.active, 'drain');
      this.active = instance;
      this.#instances.add(this.active);
      this.#collectAt = 0;
      this.#set('running', null);
      const { version, tier } = release.manifest;
      this.#record(
        'PLUGIN_STARTED',
        'info',
        `${name} ${version} started at ${describeTier(tier)} in ${(systemClock.mono() - startedAt).toFixed(0)} ms`,
      );
    } catch (error) {
      if (signal.aborted) return;
      const refusal = diskRefusalOf(error);
      if (refusal !== undefined) this.#refuse(`the disk ${refusal}`);
      else if (isFault(error)) this.#refuse(error);
      else this.#onCrash(`it did not start: ${messageOf(error)}`);
    }
  }

  async #launch({ files, manifest }: Package, release: Release, signal: AbortSignal): Promise<Instance> {
    const { platform, launcher } = this.#parts;
    const { activity } = this;
    const stateFolder = manifest.tier === 1 ? join(this.#folder, 'state') : undefined;
    const prepared = await launcher.prepare({ ...manifest, tier: manifest.tier as Tier, files, stateFolder });
    const onCrash = (reason: string): void => {
      if (this.active !== instance) return activity.log(`version ${manifest.version} crashed: ${reason}`);
      // The instance is drained rather than stopped, because an executable's other calls run in their own sandboxes.
      this.active = undefined;
      void this.#retire(instance, 'drain');
      this.#onCrash(reason);
    };
    const runtime: Runtime = isJavaScript(manifest)
      ? new HostProcess({
          prepared,
          activity,
          onCrash,
          broker: createBroker(platform, manifest, this.#folder, activity),
        })
      : executableRuntime(prepared, manifest.main, activity, onCrash);
    const instance = new Instance(release, files.get(MANIFEST_FILE) ?? new Uint8Array(0), runtime, activity);
    if (runtime instanceof HostProcess) await runtime.load(manifest, platform.members.self().name, signal);
    return instance;
  }

  #collect(): void {
    if (this.active === undefined || systemClock.mono() < this.#collectAt) return;
    const isFirst = this.#collectAt === 0;
    this.#collectAt = systemClock.mono() + LIMITS.metricsMs;
    this.active.collectMetrics();
    // After a start, the plugin has one interval in which to delete files.
    if (isFirst || this.active.release.manifest.tier !== 1 || !isOverQuota(join(this.#folder, 'state'))) return;
    void this.stop();
    this.#onCrash(`/state exceeds ${formatBytes(LIMITS.stateBytesMax)} or ${String(LIMITS.stateFilesMax)} files`);
  }

  #onCrash(text: string): void {
    const { platform } = this.#parts;
    this.#startAt = systemClock.mono() + LIMITS.refusedRetryMs;
    void platform.health.loop(`recording the crashes of plugin ${this.entry.key}`).run(async () => {
      // An exit during shutdown is no crash: systemd signals the plugins' processes together with the agent.
      if ((await isSystemStopping()) || platform.signal.aborted) this.#set('restarting', 'the node is shutting down');
      else this.#countCrash(text);
    });
  }

  #countCrash(text: string): void {
    const now = systemClock.mono();
    const reason = printable(text);
    // Crashes disable a plugin on every node, so they do not count while this node's disk fails.
    const fault = diskFaultOf(this.#parts.platform);
    if (fault !== undefined) {
      this.#refuse(`${reason}, while ${fault}`);
      return this.#onChange();
    }
    this.#crashTimes = [...this.#crashTimes.filter((at) => now - at < LIMITS.crashWindowMs), now];
    this.activity.behaviour.crashes += 1;
    this.activity.save();
    const count = this.#crashTimes.length;
    const delayMs = backoffMs(count - 1, { firstMs: LIMITS.backoffMs });
    this.#startAt = now + delayMs;
    if (count >= LIMITS.crashesMax) this.#disable(`it crashed ${String(count)} times`, reason);
    else {
      this.#set('restarting', reason);
      this.#record(
        'PLUGIN_CRASHED',
        'info',
        `${this.entry.key} crashed: ${reason}; restarting in ${formatDuration(delayMs)}`,
      );
      systemClock.after(delayMs + 1, this.#onChange).unref();
    }
    this.#onChange();
  }

  #onDenial(attempt: string, isNew: boolean): void {
    const { node, config } = this.#parts.platform;
    const plugin = this.entry.key;
    if (isNew)
      node.record({
        code: 'PLUGIN_DENIED',
        severity: 'warning',
        text: `plugin ${plugin} tried to ${attempt}, and was denied`,
        data: { plugin },
      });
    if (config.read(settings).on_violation === 'warn' || this.disabledFor !== undefined) return;
    this.#disable('it broke its permissions', `it tried to ${attempt}`);
    this.#onChange();
  }

  #disable(what: string, detail: string): void {
    this.disabledFor = `${what} on ${this.#parts.platform.members.self().name}: ${detail}`;
    this.activity.log(`disabled: ${this.disabledFor}`);
  }

  #onAltered({ manifest: { name, version, tier }, digest }: Release, file: string): void {
    this.#alteredDigest = digest;
    this.tampering = `${file} of ${name} ${version}, installed at tier ${String(tier)}, was changed on disk`;
  }

  #refuse(error: unknown): void {
    const text = messageOf(error);
    this.#startAt = systemClock.mono() + LIMITS.refusedRetryMs;
    if (text !== this.detail) this.#record('PLUGIN_REFUSED', 'warning', `${this.entry.key} is not started: ${text}`);
    this.#set('refused', text);
  }

  #set(state: NodeReport['state'], detail: string | null): void {
    this.state = state;
    this.detail = detail;
  }

  #record(code: `PLUGIN_${string}`, severity: 'info' | 'warning', text: string): void {
    this.activity.log(text);
    this.#parts.platform.node.record({ code, severity, text: `plugin ${text}`, data: { plugin: this.entry.key } });
  }
}

/**
 * Returns what is wrong with this node's disk, or undefined. Checks the free space too, because a sandbox can fail to
 * start on a full disk before any write of the agent has failed.
 */
function diskFaultOf(platform: Platform): string | undefined {
  const reported = platform.problems().find(({ code }) => code.startsWith('STATE_DISK_'));
  if (reported !== undefined) return reported.text;
  try {
    return isDiskFull(platform.stateDirectory) ? 'the disk is full' : undefined;
  } catch (error) {
    return `the disk cannot be read: ${messageOf(error)}`;
  }
}
