/**
 * The model servers that are registered on this node. Their addresses and keys are stored only in this node's state
 * folder.
 */
import * as z from 'zod';
import type { Platform, Problem } from '#agent/platform/feature.ts';
import { remedy } from '#agent/platform/health/remedy.ts';
import { advise } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { type StrikerConfig, strikerConfig, type StrikerReport } from './contract.ts';
import { errors } from './public/errors.ts';
import { FORGE_LIMITS as LIMITS } from './public/limits.ts';
import { isNamed, serves } from './public/models.ts';
import { STRIKER_SKILL, STRIKERS_FILE } from './public/names.ts';
import { Striker, within } from './striker.ts';

export class LocalStrikers {
  readonly #platform: Platform;
  readonly #strikers = new Map<string, Striker>();

  constructor(platform: Platform) {
    this.#platform = platform;
    const saved = platform.state.file({ name: STRIKERS_FILE }).readJson((json) => z.array(strikerConfig).parse(json));
    for (const config of saved.value ?? []) void this.#start(config);
    this.#announce();
  }

  get all(): readonly Striker[] {
    return [...this.#strikers.values()];
  }

  find(name: string): Striker {
    const striker = this.#strikers.get(name);
    if (striker === undefined)
      throw new Fault(errors.unknownModel, `${this.#platform.members.self().name} has no striker '${name}'`);
    return striker;
  }

  /**
   * Probes a model server and registers it. A striker of the same name is replaced, and keeps its default models unless
   * new ones are given or its URL changes.
   */
  async add(given: StrikerConfig, isDryRun: boolean): Promise<StrikerReport> {
    const earlier = this.#strikers.get(given.name)?.config;
    const chosen = Object.fromEntries(Object.entries(given.defaults ?? {}).filter(([, name]) => name !== undefined));
    const config = { ...given, defaults: { ...(earlier?.url === given.url && earlier.defaults), ...chosen } };
    const others = this.all.map((striker) => striker.config).filter(({ name }) => name !== config.name);
    const twin = others.find(({ url }) => url === config.url);
    if (twin !== undefined)
      throw new Fault(errors.invalidModelRequest, `${config.url} is already registered as ${twin.name}`, {
        next: 'Remove that first.',
      });
    if (others.length >= LIMITS.strikersMax)
      throw new Fault(errors.invalidModelRequest, `a node has at most ${String(LIMITS.strikersMax)} strikers`);
    const trial = new Striker(config);
    if (config.file === undefined) await trial.check();
    for (const purpose of trial.report.state === 'ready' ? (['chat', 'embedding'] as const) : []) {
      const name = given.defaults?.[purpose];
      if (name === undefined) continue;
      const model = trial.report.models.find((each) => isNamed(each, name) && serves(each, purpose));
      if (model === undefined) throw new Fault(errors.unknownModel, `${config.url} has no ${purpose} model '${name}'`);
      if (model.isDefault !== true)
        throw new Fault(errors.invalidModelRequest, `'${name}' stands for a remote model`, {
          next: 'To make it the default, give its name that ends in "cloud".',
        });
    }
    if (trial.failure?.code === ERROR_CODE.modelLoading || trial.failure === undefined) {
      if (isDryRun) return trial.report;
      this.#save([...others, trial.config]);
      this.#strikers.get(config.name)?.stop();
      await within(this.#start(trial.config), LIMITS.probeMs);
      return this.find(config.name).report;
    }
    const next = `Start the server, and give its URL as ${this.#platform.members.self().name} reaches it.`;
    throw new Fault(errors.modelServerFailed, trial.failure.message, {
      effect: 'Nothing was added.',
      changedNothing: true,
      next,
    });
  }

  remove(name: string): StrikerReport {
    const striker = this.find(name);
    this.#save(this.all.filter((other) => other !== striker).map(({ config }) => config));
    striker.stop();
    this.#strikers.delete(name);
    this.#announce();
    return striker.report;
  }

  problems(): readonly Problem[] {
    const node = this.#platform.members.self().name;
    return this.all
      .map(({ report }) => report)
      .filter(({ state }) => state === 'down')
      .map(({ name, notes }) => ({
        code: 'STRIKER_DOWN',
        severity: 'warning',
        text: `the model server ${name} is down: ${notes[0] ?? ''}`,
        ...advise`Start it again on ${node}, or run ${remedy('discards', `forge remove ${name} --on ${node}`, ['forge.remove', { node, name }], { role: 'admin-key' })}.`,
      }));
  }

  stop(): void {
    for (const striker of this.all) striker.stop();
  }

  #start(config: StrikerConfig): Promise<void> {
    const striker = new Striker(config);
    this.#strikers.set(config.name, striker);
    let saved = config;
    return striker.watch(() => {
      this.#announce();
      if (striker.config !== saved)
        this.#platform.health.loop('saving the default models').runUntilDone(() => {
          this.#save(this.all.map((each) => each.config));
          saved = striker.config;
        });
    });
  }

  #announce(): void {
    const isReady = this.all.some(({ report }) => report.state === 'ready');
    this.#platform.announce({
      skills: [...(this.#strikers.size > 0 ? [STRIKER_SKILL] : []), ...(isReady ? ['ai-inference'] : [])],
    });
  }

  #save(configs: readonly StrikerConfig[]): void {
    const file = this.#platform.state.file({ name: STRIKERS_FILE });
    if (configs.length === 0) file.remove();
    else file.writeJson(configs);
  }
}
