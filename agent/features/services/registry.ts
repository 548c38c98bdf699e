/** Creates, changes, lists and removes services. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Api, ParsedInputOf } from '#agent/platform/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { factsOf, termsOf } from '#agent/platform/peers/selection.ts';
import { describeGrant } from '#agent/platform/sandbox/grant.ts';
import { Fault } from '#core/errors/fault.ts';
import { nearest } from '#core/terminal/suggest.ts';
import { parseTerms } from '#mesh/routing/terms.ts';
import type { Entry, Write } from '#mesh/store/types.ts';
import type { Applied, ReplicaStatus, ServiceSpec, ServiceView } from './contract.ts';
import { errors } from './errors.ts';
import { SERVICE_LIMITS as LIMITS } from './limits.ts';
import type { Nodes, Reports } from './nodes.ts';
import { type Definition, diffOf, KEYS, type Records, versionOf } from './records.ts';

const refused = (text: string, next: string): Fault => new Fault(errors['RN-SERVICE-002'], text, { next });
const conflict = (name: string): Fault => refused(`${name} was changed by another command`, 'Check `robonet service list` and try again.');

export class Registry {
  readonly #platform: Platform;
  readonly #records: Records;
  readonly #nodes: Nodes;

  constructor(platform: Platform, records: Records, nodes: Nodes) {
    this.#platform = platform;
    this.#records = records;
    this.#nodes = nodes;
  }

  async apply({ name, spec: given, ifRevision, reason, dryRun, skipPlacement }: ParsedInputOf<Api['services.apply']>): Promise<Applied> {
    const { store, members } = this.#platform;
    const existing = await this.#records.definitions.get(name);
    const before = existing?.value.spec;
    const spec = { ...given, on: [...new Set(given.on.map((node) => (before?.on.includes(node) === true ? node : members.find(node).aid)))].sort() };
    const version = versionOf(spec);
    const diff = diffOf(before === undefined ? {} : this.#withNames(before), this.#withNames(spec));
    const needsApproval = !this.#records.isAllowed(name, spec);
    if (before !== undefined && diff.length === 0 && !needsApproval)
      return { change: 'unchanged', diff, version: versionOf(before), needsApproval, request: null };
    const revision = existing?.revision ?? 0;
    if (ifRevision !== undefined && ifRevision !== revision)
      throw ifRevision === 0 ? refused(`${name} already exists with another definition`, `Use \`robonet service update ${name}\`.`) : conflict(name);
    const isNewVersion = before === undefined || versionOf(before) !== version;
    if (isNewVersion) this.#check(name, spec);
    if (isNewVersion && !skipPlacement) await this.#checkPlacement(name, spec);

    const previous = (isNewVersion ? before : existing?.value.previous) ?? null;
    const key = KEYS.definitions + name;
    const checks = [{ kind: 'revision', key, equals: revision }] as const;
    const write: Write<unknown> = { kind: 'put', key, value: { spec, previous } };
    const result = { change: before === undefined ? 'created' : 'updated', diff, version, needsApproval, request: null } as const;
    if (needsApproval && !dryRun) {
      const writes: Write<unknown>[] = [
        write,
        ...this.#unusedApprovals(name, version),
        { kind: 'put', key: `${KEYS.approvals}${name}/${version}`, value: true },
      ];
      const summary = `with ${describeGrant(spec.grant, spec.secrets)}: ${spec.command.join(' ')}`;
      return { ...result, request: (await store.requestApproval({ checks, writes }, reason ?? summary)).request };
    }
    if (!(await store.transact({ checks, writes: [write], dryRun })).succeeded) throw conflict(name);
    return result;
  }

  async list(name: string | undefined): Promise<ServiceView[]> {
    const reports = this.#nodes.reports();
    const entries = name === undefined ? this.#records.definitions.local.list('').entries : [this.find(name)];
    return Promise.all(entries.map((entry) => this.#view(entry, reports)));
  }

  /** Returns the names of the nodes on which it may still run. */
  async stop(name: string, signal: AbortSignal): Promise<string[]> {
    await this.#records.definitions.get(name);
    this.find(name);
    const replicas = this.#records.replicasOf(name);
    await this.#platform.store.transact({ writes: [KEYS.definitions, KEYS.placements].map((prefix) => ({ kind: 'delete', key: prefix + name })) });
    const deadline = performance.now() + 2 * LIMITS.stopGraceMs;
    const unconfirmed = replicas.map(async ({ node }) => {
      for (; this.#nodes.isOnline(node) && performance.now() < deadline; await sleep(100, undefined, { signal }))
        if ((await this.#nodes.reports()(node))?.replicas.some((replica) => replica.name === name) === false) return [];
      return [this.#nodes.nameOf(node)];
    });
    return (await Promise.all(unconfirmed)).flat();
  }

  find(name: string): Entry<Definition> {
    const { local } = this.#records.definitions;
    const entry = local.get(name);
    if (entry !== undefined) return entry;
    const near = nearest(
      name,
      local.list('').entries.map(({ key }) => key),
    );
    throw new Fault(errors['RN-SERVICE-001'], `there is no service '${name}'${near === undefined ? '' : ` (did you mean ${near}?)`}`);
  }

  #check(name: string, spec: ServiceSpec): void {
    if (spec.health !== undefined && spec.port === undefined)
      throw refused('a health path needs a port', 'Add --port with the port that the service listens on.');
    if (Buffer.byteLength(JSON.stringify(spec)) > LIMITS.specBytesMax)
      throw refused(`the definition is larger than ${String(LIMITS.specBytesMax)} bytes`, 'Copy long scripts to the nodes with `robonet file put`.');
    if (this.#records.definitions.local.list('').entries.filter(({ key }) => key !== name).length >= LIMITS.servicesMax)
      throw refused(`a mesh has at most ${String(LIMITS.servicesMax)} services`, 'Remove one with `robonet service stop`.');
    const terms = parseTerms(spec.needs);
    if (terms.kind === 'problem') throw new Fault('RN-TASK-003', terms.problem);
  }

  async #checkPlacement(name: string, spec: ServiceSpec): Promise<void> {
    const members = this.#platform.members.list();
    termsOf(spec.needs, members.map(factsOf));
    const why = spec.replicas === 0 ? null : await this.#nodes.whyNone(members, spec, this.#nodes.reports());
    if (why !== null) throw new Fault('RN-TASK-001', `no node can run ${name}. ${why}`);
  }

  /** Only an approved transaction can delete approvals, so each one cleans up after the earlier ones. */
  #unusedApprovals(name: string, next: string): readonly Write<unknown>[] {
    const spec = this.#records.definitions.local.get(name)?.value.spec;
    const used = [next, spec && versionOf(spec), ...this.#records.replicasOf(name).map(({ version }) => version)];
    const { entries } = this.#records.approvals.local.list(`${name}/`);
    return entries.filter(({ key }) => !used.includes(key.slice(name.length + 1))).map(({ key }) => ({ kind: 'delete', key: KEYS.approvals + key }));
  }

  #withNames(spec: ServiceSpec): ServiceSpec {
    return { ...spec, on: spec.on.map((id) => this.#nodes.find(id)?.name ?? id) };
  }

  async #view({ key: name, value: { spec, previous }, revision }: Entry<Definition>, reports: Reports): Promise<ServiceView> {
    const version = versionOf(spec);
    const replicas = await Promise.all(
      this.#records.replicasOf(name).map(async (replica) => {
        const report = await reports(replica.node);
        const unreported: Omit<ReplicaStatus, 'version'> = { state: report === undefined ? 'unreachable' : 'starting', restarts: 0, detail: null };
        const { state, restarts, detail } = report?.replicas.find((each) => each.name === name && each.version === replica.version) ?? unreported;
        return { node: this.#nodes.nameOf(replica.node), aid: replica.node, version: replica.version, state, restarts, detail };
      }),
    );
    const usable = replicas.filter(({ aid, version: running }) => {
      const node = this.#nodes.find(aid);
      return node !== undefined && this.#nodes.isOnline(aid) && (running === version || this.#nodes.obstacles(node, spec).length === 0);
    });
    const others = this.#platform.members.list().filter(({ aid }) => !usable.some((replica) => replica.aid === aid));
    const unplaced = usable.length < spec.replicas ? await this.#nodes.whyNone(others, spec, reports) : null;
    replicas.sort((a, b) => a.node.localeCompare(b.node));
    const view = { name, spec: this.#withNames(spec), previous: previous && this.#withNames(previous), revision, version, replicas, unplaced };
    return { ...view, state: stateOf(view) };
  }
}

function stateOf({ spec, version, replicas, unplaced }: Omit<ServiceView, 'state'>): ServiceView['state'] {
  if (unplaced !== null || replicas.some(({ state }) => state === 'failing' || state === 'unreachable')) return 'degraded';
  if (replicas.length > spec.replicas || replicas.some((replica) => replica.version !== version)) return 'updating';
  return replicas.filter(({ state }) => state === 'healthy').length === spec.replicas ? 'healthy' : 'starting';
}
