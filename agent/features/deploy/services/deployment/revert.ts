/**
 * Reverts one node's changes to services: definitions and sources, then data. A service counts as reverted only once it
 * runs.
 */
import type { UndoStep } from '#agent/features/deploy/volumes/public/interfaces.ts';
import { fieldDiffs, labelOf } from '../public/difference.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { versionOf } from '../public/versions.ts';
import type { ApiContext } from '#agent/platform/contract/contract.ts';
import { revertReport, type RevertReport, type RevertRequest } from '#agent/platform/contract/revert.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import { awaitHealth } from '../status/await-health.ts';
import type { Changes } from '../status/changes.ts';
import type { Parts } from '../cluster/parts.ts';
import type { Registry } from './registry.ts';
import { sourceBefore } from './replaced-sources.ts';
import { hasVolumes } from '../data/volume-link.ts';
import { makePlan } from './planner.ts';
import type { Preparations } from './preparations.ts';

export class Revert {
  readonly #parts: Parts;
  readonly #registry: Registry;
  readonly #preparations: Preparations;
  readonly #request: RevertRequest;
  readonly #context: ApiContext;
  readonly #changes: RevertReport['changes'] = [];
  readonly #skips: RevertReport['skips'] = [];
  /** Why the revert failed, by service name. */
  readonly #failures = new Map<string, string>();
  /** The version that the revert wrote for each service, which must then become healthy. */
  readonly #written = new Map<string, string>();

  constructor(
    parts: Parts,
    registry: Registry,
    preparations: Preparations,
    request: RevertRequest,
    context: ApiContext,
  ) {
    this.#parts = parts;
    this.#registry = registry;
    this.#preparations = preparations;
    this.#request = request;
    this.#context = context;
  }

  async run(history: Changes): Promise<RevertReport> {
    const { records, volumes } = this.#parts;
    const { node, since, keepData, dryRun } = this.#request;
    const { wanted, skips } = await history.planRevert({ node, since });
    const data = await volumes.planUndo({ node, since }, this.#context);
    this.#skips.push(...skips, ...data.skips);
    const steps = data.steps.filter(({ snapshot }) => keepData !== true || snapshot === undefined);
    const stepsOf = (name: string): UndoStep[] => steps.filter((step) => step.name === name);
    for (const { key: name, value } of records.all())
      if (!wanted.has(name) && this.#hasOtherSource(name, value.spec)) wanted.set(name, value.spec);

    // Services are stopped first, to free resources for the services that are restored.
    const ordered = [...wanted].sort(([, a], [, b]) => Number(b === null) - Number(a === null));
    for (const [name, spec] of ordered) await this.#attempt(name, () => this.#define(name, spec, stepsOf(name)));
    // Retry the failures, because a service that was reverted later may have held their name or port.
    for (const [name, spec] of ordered)
      if (this.#failures.delete(name)) await this.#attempt(name, () => this.#define(name, spec, stepsOf(name)));
    const names = [...new Set([...wanted.keys(), ...steps.map(({ name }) => name)])];
    await Promise.all(names.map((name) => this.#attempt(name, () => this.#finish(name, stepsOf(name)))));

    const failures = Array.from(this.#failures, ([name, reason]) => ({ name, reason }));
    const changes = this.#changes.filter(({ name }) => !this.#failures.has(name));
    // A dry run has not reverted the images and names that a service may need.
    if (dryRun) changes.push(...failures.map(({ name, reason }) => ({ name, action: `try to revert it (${reason})` })));
    return revertReport('services', changes, this.#skips, dryRun ? [] : failures);
  }

  async #attempt(name: string, work: () => Promise<void>): Promise<void> {
    if (this.#failures.has(name)) return;
    try {
      await work();
    } catch (error) {
      if (!isFault(error)) throw error;
      if (error.code === ERROR_CODE.serviceProtected) this.#skips.push({ name, reason: error.message });
      else this.#failures.set(name, error.message);
    }
  }

  #hasOtherSource(name: string, spec: ServiceSpec): boolean {
    const { records } = this.#parts;
    const earlier = sourceBefore(records.deploymentsOf(name), versionOf(spec), this.#request);
    return earlier !== undefined && earlier.digest !== records.sourceOf(name)?.digest;
  }

  async #define(name: string, spec: ServiceSpec | null, steps: readonly UndoStep[]): Promise<void> {
    const { records, volumes } = this.#parts;
    const { dryRun } = this.#request;
    const by = this.#context.principal;
    if (spec === null) {
      await this.#registry.remove(name, by, 'undone', dryRun);
      return void this.#changes.push({ name, action: 'stop it' });
    }
    const current = records.definitions.local.get(name);
    const version = versionOf(spec);
    // The earlier version may fail on the present data, and the present version may damage the earlier data again.
    const isNewVersion = current === undefined || versionOf(current.value.spec) !== version;
    const restores = isNewVersion && hasVolumes(spec) && volumes.holderOf(name, spec)?.canMove === true;
    const request = {
      name,
      target: { kind: 'spec', spec },
      ifRevision: current?.revision ?? 0,
      skipPlacement: true,
    } as const;
    const planned = await makePlan(this.#parts, this.#registry, request, this.#context, {
      source: sourceBefore(records.deploymentsOf(name), version, this.#request),
      restore: restores ? steps[0]?.snapshot : undefined,
    });
    const { change, needsApproval } = planned.preview;
    const command =
      current === undefined ? `robonet service restore ${name}` : `robonet service update ${name} --rollback`;
    if (needsApproval) return void this.#skips.push({ name, reason: `it needs approval again; run \`${command}\`` });
    if (change === 'unchanged' && !this.#hasOtherSource(name, spec)) return;
    if (!dryRun) this.#written.set(name, (await this.#preparations.submit(planned)).version);
    const fields = current && fieldDiffs(current.value.spec, spec).map(labelOf).join(', ');
    this.#changes.push({ name, action: fields === undefined ? 'restore it' : `change ${fields || 'its source'} back` });
  }

  async #finish(name: string, steps: readonly UndoStep[]): Promise<void> {
    this.#changes.push(...steps.map(({ action }) => ({ name, action })));
    if (this.#request.dryRun) return;
    const spec = this.#parts.records.definitions.local.get(name)?.value.spec;
    const version = this.#written.get(name) ?? (spec && versionOf(spec));
    const check = async (): Promise<string | null> =>
      version === undefined ? null : awaitHealth(this.#parts, name, version, this.#context.signal);
    let cause = this.#written.has(name) ? await check() : null;
    for (const step of steps) await step.run();
    if (steps.length > 0) cause = await check();
    if (cause !== null) this.#failures.set(name, `it does not run: ${cause}; see \`robonet service logs ${name}\``);
  }
}
