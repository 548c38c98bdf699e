/** Runs the plugins that the store's records assign to this node. Running plugins need no quorum. */
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Row } from '#agent/features/work/queries/public/question.ts';
import type { Execution } from '#agent/platform/sandbox/execution.ts';
import type { TaskOrder } from '#agent/features/work/tasks/public/task.ts';
import { refusalOf } from '#agent/platform/sandbox/group-places.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { errors } from '../model/errors.ts';
import { PLUGIN_LIMITS as LIMITS } from '../model/limits.ts';
import { ownProhibition } from '../model/placement.ts';
import { SCRIPT_SKILL } from '../model/tiers.ts';
import { savedStateOf } from './broker.ts';
import { asExecution } from './runtime.ts';
import { Scripts } from './scripts.ts';
import { type Parts, Supervisor } from './supervisor.ts';

export class LocalPlugins {
  readonly scripts: Scripts;
  readonly supervisors = new Map<string, Supervisor>();
  readonly #parts: Parts;
  readonly #dataFolder: string;
  readonly #timer: NodeJS.Timeout;
  /** Removed plugins that are finishing their calls. */
  readonly #leaving = new Set<Supervisor>();
  #isPublishing = false;
  #cleanAt = 0;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#dataFolder = join(parts.platform.directory, 'data');
    this.scripts = new Scripts(parts.platform, parts.launcher);
    this.#timer = systemClock.every(LIMITS.checkMs, this.sync).unref();
  }

  get suspension(): string | undefined {
    return [...this.supervisors.values()].find(({ tampering }) => tampering !== undefined)?.tampering;
  }

  readonly sync = (): void => void this.#parts.platform.health.loop('updating the plugins').run(() => this.#sync());

  startSkill({
    command: [name = '', ...args],
    environment,
    files = [],
    outputs,
    input,
  }: TaskOrder): Execution | undefined {
    if (name === SCRIPT_SKILL) return this.scripts.start(args[0] ?? '');
    const supervisor = this.#provider('skills', name);
    if (supervisor === undefined) return undefined;
    const { active = unavailable(supervisor) } = supervisor;
    if (Object.keys(environment).length + files.length > 0 || outputs !== undefined)
      throw new Fault(
        ERROR_CODE.invalidTask,
        `${name} is a plugin's skill, so it accepts no --env, --file or --output`,
        {
          next: 'Use arguments, standard input and standard output.',
        },
      );
    return asExecution(args, input, (call) => active.runSkill(name, call));
  }

  query(name: string): Promise<Row[]> {
    const supervisor = this.#provider('queries', name);
    const query =
      supervisor === undefined
        ? undefined
        : (supervisor.active ?? unavailable(supervisor)).release.manifest.queries[name];
    if (supervisor?.active === undefined || query === undefined)
      throw new Fault(errors.pluginNotInstalled, `no plugin on this node has the query ${name}`);
    return supervisor.active.query(name, query);
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
    await Promise.all([...this.supervisors.values(), ...this.#leaving].map((supervisor) => supervisor.stop()));
    for (const { activity } of this.supervisors.values()) activity.save();
  }

  #provider(kind: 'queries' | 'skills', name: string): Supervisor | undefined {
    return [...this.supervisors.values()].find(({ active, entry }) =>
      Object.hasOwn((active?.release ?? entry.value.releases[0]).manifest[kind], name),
    );
  }

  async #sync(): Promise<void> {
    const { platform, records } = this.#parts;
    const authors = platform.node.ownStatus().mesh === null ? [] : await records.authors();
    if (platform.signal.aborted) return;
    const self = platform.members.self().aid;
    const wanted = records.all().filter(({ value }) => value.nodes.includes(self));
    for (const [name, supervisor] of this.supervisors)
      if (!wanted.some(({ value }) => value.id === supervisor.entry.value.id)) this.#remove(name, supervisor);
    for (const entry of wanted) {
      if (!this.supervisors.has(entry.key))
        this.supervisors.set(
          entry.key,
          new Supervisor(this.#parts, entry, join(this.#dataFolder, entry.value.id), this.sync),
        );
      this.supervisors.get(entry.key)?.inspect(entry);
    }
    const suspension = this.suspension ?? (wanted.length === 0 ? undefined : ownProhibition(platform));
    for (const supervisor of this.supervisors.values()) supervisor.reconcile(authors, suspension);
    this.#announce();
    if (this.#isPublishing) return;
    this.#isPublishing = true;
    await this.#publish(self)
      .then(() => this.#clean(self))
      .finally(() => {
        this.#isPublishing = false;
      });
  }

  #remove(name: string, supervisor: Supervisor): void {
    this.supervisors.delete(name);
    this.#leaving.add(supervisor);
    void supervisor.stop('drain').then(() => {
      this.#leaving.delete(supervisor);
      this.#cleanAt = 0;
    });
  }

  #announce(): void {
    const manifests = [...this.supervisors.values()].flatMap(({ active }) => active?.release.manifest ?? []);
    const skills = manifests.flatMap((manifest) => [
      ...Object.keys(manifest.skills).map((name) => `skill=${name}`),
      ...Object.keys(manifest.queries).map((name) => `query=${name}`),
    ]);
    const runsScripts = this.scripts.isEnabled && this.suspension === undefined;
    this.#parts.platform.announce({ skills: runsScripts ? [...skills, `skill=${SCRIPT_SKILL}`] : skills });
  }

  /**
   * Records in the store that this node's plugins are suspended, or that it has disabled a plugin. Without a quorum,
   * the next sync tries again.
   */
  async #publish(self: string): Promise<void> {
    const { platform, records } = this.#parts;
    const key = `${self}/suspended`;
    const { suspension } = this;
    if (records.suspensions.local.get(key)?.value !== suspension)
      await (suspension === undefined ? records.suspensions.delete(key) : records.suspensions.put(key, suspension));
    for (const { entry, disabledFor: reason } of this.supervisors.values()) {
      if (reason === undefined || records.whyDisabled(entry) !== undefined) continue;
      const ifRevision = records.disabled.local.get(entry.key)?.revision ?? 0;
      // The conditional write lets only one node record the event when several fail together.
      if ((await records.disabled.put(entry.key, { revision: entry.revision, reason }, { ifRevision })).succeeded)
        platform.node.record({
          code: 'PLUGIN_DISABLED',
          severity: 'warning',
          text: `plugin ${entry.key} is disabled: ${reason}`,
          data: { plugin: entry.key },
        });
    }
  }

  /**
   * Deletes unused packages and the data of removed plugins. Uses a linearizable read, because a stale copy of the
   * store could lack a plugin.
   */
  async #clean(self: string): Promise<void> {
    if (systemClock.mono() < this.#cleanAt) return;
    this.#cleanAt = systemClock.mono() + LIMITS.unusedPackageMs;
    const { records, cache, platform } = this.#parts;
    const installations = (await records.installations.list('')).entries.map(({ value }) => value);
    if (installations.length !== platform.store.local.list('trusted/').entries.length) return; // a newer agent wrote one
    const retained = records.retained();
    const packages = [...retained, ...installations.flatMap(({ releases }) => releases)];
    cache.removeUnused(new Set(packages.map(({ digest }) => digest)));
    const kept = [
      ...retained,
      ...installations.filter(({ nodes }) => nodes.includes(self)),
      ...[...this.#leaving].map(({ entry }) => entry.value),
    ];
    for (const id of existsSync(this.#dataFolder) ? readdirSync(this.#dataFolder) : [])
      if (!kept.some((each) => each.id === id))
        refusalOf(() => {
          savedStateOf(platform, join(this.#dataFolder, id)).remove();
          rmSync(join(this.#dataFolder, id), { recursive: true, force: true });
        });
  }
}

function unavailable({ entry, state, detail }: Supervisor): never {
  throw new Fault(errors.pluginFailed, `the plugin ${entry.key} is ${state}${detail === null ? '' : `: ${detail}`}`, {
    next: inTerminal(`Run \`robonet plugin show ${entry.key}\`.`),
  });
}
