/** Installs, upgrades, rolls back and removes plugins, by changing their records in the store. */
import { compareVersions } from 'compare-versions';
import { randomBytes } from 'node:crypto';
import { QUESTIONS } from '#agent/features/work/queries/public/registry.ts';
import type { Api, ParsedInputOf } from '#agent/platform/contract/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { type Advice, inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { formatPublicKey, parsePublicKey } from '#mesh/driver/operator-key.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { Check, Entry, Write } from '#mesh/store/types.ts';
import type { Grant, Plan, Release } from './model/schemas.ts';
import { errors } from './model/errors.ts';
import { PLUGIN_LIMITS as LIMITS } from './model/limits.ts';
import type { PackageCache } from './storage/package-cache.ts';
import { admit, checkAuthor, isGranted, needsGrant } from './package/admission.ts';
import { listPermissions, type Manifest } from './model/manifest.ts';
import { prohibitionOf } from './model/placement.ts';
import { type Package, receivePackage } from './package/package.ts';
import { type Installation, KEYS, type Records, subjectOf } from './storage/records.ts';
import { SCRIPT_SKILL } from './model/tiers.ts';

type Input<Method extends keyof Api> = ParsedInputOf<Api[Method]>;

const conflict = (text: string, next: Advice | string): Fault => new Fault(errors.invalidPlugin, text, { next });

export class Registry {
  readonly #platform: Platform;
  readonly #records: Records;
  readonly #cache: PackageCache;

  constructor(platform: Platform, records: Records, cache: PackageCache) {
    this.#platform = platform;
    this.#records = records;
    this.#cache = cache;
  }

  /**
   * Checks a package and returns the plan for installing it. Every online target node checks the package itself, so a
   * refusal is recorded on each.
   */
  async stage({ name, on, dryRun }: Input<'plugins.stage'>, body: AsyncIterable<Uint8Array>): Promise<Plan> {
    const staged = name === undefined ? await receivePackage(body) : await this.#installedPackage(name);
    const before = await this.#records.installations.get(staged.manifest.name);
    const targets = this.#targets(before, on);
    const online = targets.filter(({ self, liveness }) => self || liveness === 'up');
    if (!dryRun) this.#cache.save(staged);
    const refusals = await Promise.all(online.map((node) => this.#check(node, dryRun ? undefined : staged.digest)));
    const { release, needsApproval } = await this.#plan(staged, before, targets);
    const refusal = refusals.find((each) => each !== undefined);
    if (refusal !== undefined) throw refusal;
    const nodes = targets.map((node) => node.name);
    const offline = targets.filter((node) => !online.includes(node)).map((node) => node.name);
    return {
      release,
      installed: before?.value.releases[0] ?? null,
      nodes,
      offline,
      needsApproval,
      revision: before?.revision ?? 0,
    };
  }

  async install(
    { digest, on, ifRevision, reason }: Input<'plugins.install'>,
    principal: Principal,
  ): Promise<{ request: string | null }> {
    const { store, authority } = this.#platform;
    const staged = await this.#cache.obtain(digest, []);
    const { name, version, tier } = staged.manifest;
    const before = await this.#records.installations.get(name);
    const targets = this.#targets(before, on);
    const { release, needsApproval } = await this.#plan(staged, before, targets);
    const older = (before?.value.releases ?? [])
      .filter((each) => each.digest !== digest)
      .slice(0, LIMITS.releasesKept - 1);
    const id = before?.value.id ?? randomBytes(8).toString('hex');
    const value: Installation = {
      id,
      releases: [release, ...older],
      nodes: targets.map(({ aid }) => aid),
      installer: authority.sign(principal, subjectOf({ id })),
    };
    const write: Write<unknown> = { kind: 'put', key: KEYS.installations + name, value };
    if (!needsApproval) return this.#commit(principal, name, ifRevision, [write]).then(() => ({ request: null }));
    if ((before?.revision ?? 0) !== ifRevision) throw changedMeanwhile(name);
    const grant: Grant = {
      key: release.signer?.key ?? '',
      version,
      tier,
      permissions: [...listPermissions(staged.manifest)],
      nodes: value.nodes.toSorted(),
    };
    const writes: Write<unknown>[] = [
      write,
      ...this.#unusedGrants(),
      { kind: 'put', key: `${KEYS.grants}${value.id}/${digest}`, value: grant },
    ];
    const summary = `plugin ${name} ${version}, tier ${String(tier)}, on ${targets.map((node) => node.name).join(', ')}: ${grant.permissions.join(', ')}`;
    return {
      request: (await store.requestApproval({ checks: [unchanged(name, ifRevision)], writes }, reason ?? summary))
        .request,
    };
  }

  async rollback({ name, dryRun }: Input<'plugins.rollback'>, principal: Principal): Promise<Release> {
    const { value, revision } = await this.#current(name);
    const [, previous, ...older] = value.releases;
    if (previous === undefined)
      throw conflict(
        `${name} has no previous version`,
        inTerminal(`To stop it, run \`robonet plugin remove ${name}\`.`),
      );
    checkAuthor(previous, await this.#records.authors());
    await this.#commit(
      principal,
      name,
      revision,
      [{ kind: 'put', key: KEYS.installations + name, value: { ...value, releases: [previous, ...older] } }],
      dryRun,
    );
    return previous;
  }

  /**
   * Restarts a disabled or suspended plugin by rewriting its installation record. Disabling and suspension apply only
   * to the revision under which they began.
   */
  async resume({ name, dryRun }: Input<'plugins.resume'>, principal: Principal): Promise<Release> {
    const { value, revision } = await this.#current(name);
    const installer = this.#platform.authority.sign(principal, subjectOf(value));
    await this.#commit(
      principal,
      name,
      revision,
      [{ kind: 'put', key: KEYS.installations + name, value: { ...value, installer } }],
      dryRun,
    );
    return value.releases[0];
  }

  async remove({ name, on, dryRun }: Input<'plugins.remove'>, principal: Principal): Promise<{ nodes: string[] }> {
    const { members } = this.#platform;
    const before = await this.#current(name);
    const installed = this.#targets(before, []);
    const removed = on.length === 0 ? installed : on.map((each) => members.find(each));
    const absent = removed.find(({ aid }) => !before.value.nodes.includes(aid));
    if (absent !== undefined) throw new Fault(errors.pluginNotInstalled, `${name} is not installed on ${absent.name}`);
    const nodes = installed.map(({ aid }) => aid).filter((aid) => !removed.some((node) => node.aid === aid));
    const key = KEYS.installations + name;
    const everything: Write<unknown>[] = [
      { kind: 'delete', key },
      { kind: 'delete', key: KEYS.disabled + name },
      { kind: 'delete-prefix', prefix: `${KEYS.data}${name}/` },
    ];
    await this.#commit(
      principal,
      name,
      before.revision,
      nodes.length === 0 ? everything : [{ kind: 'put', key, value: { ...before.value, nodes } }],
      dryRun,
    );
    if (!dryRun)
      this.#platform.authority.record(principal, {
        code: 'PLUGIN_REMOVED',
        text: `plugin ${name} was removed from ${removed.map((node) => node.name).join(', ')}`,
      });
    return { nodes: removed.map((node) => node.name) };
  }

  async setAuthor({
    name,
    key: typed,
    status,
    reason,
  }: Input<'plugins.set-author'>): Promise<{ request: string | null }> {
    const key = formatPublicKey(parsePublicKey(typed));
    const writes: Write<unknown>[] = [{ kind: 'put', key: KEYS.authors + key, value: { name, key, status } }];
    return {
      request: (
        await this.#platform.store.requestApproval({ writes }, reason ?? `plugin author ${name} (${key}): ${status}`)
      ).request,
    };
  }

  async #current(name: string): Promise<Entry<Installation>> {
    return (await this.#records.installations.get(name)) ?? this.#records.find(name);
  }

  async #installedPackage(name: string): Promise<Package> {
    const { releases, nodes } = (await this.#current(name)).value;
    return this.#cache.obtain(releases[0].digest, nodes);
  }

  /**
   * Returns the nodes that an installation covers: the members that already have the plugin, and those named in `on`.
   * Throws if a newly named node may not run plugins.
   */
  #targets(before: Entry<Installation> | undefined, on: readonly string[]): readonly NodeView[] {
    const { members } = this.#platform;
    const wanted = new Set([...(before?.value.nodes ?? []), ...on.map((name) => members.find(name).aid)]);
    const targets = members.list().filter(({ aid }) => wanted.has(aid));
    for (const node of targets.filter(({ aid }) => before?.value.nodes.includes(aid) !== true)) {
      const why = prohibitionOf(node);
      if (why !== undefined)
        throw new Fault(errors.pluginsUnsupported, `${node.name} ${why}`, {
          next: 'Give it that right, or choose another node.',
        });
    }
    return targets;
  }

  async #check({ aid, name }: NodeView, digest: string | undefined): Promise<Fault | undefined> {
    try {
      await this.#platform.rpc.call(aid, 'plugins.check', { digest }, { timeoutMs: LIMITS.fetchMsMax });
      return undefined;
    } catch (error) {
      if (!isFault(error)) throw error;
      return Object.assign(error, {
        message: error.message.startsWith(`${name}: `) ? error.message : `${name}: ${error.message}`,
      });
    }
  }

  async #plan(
    staged: Package,
    before: Entry<Installation> | undefined,
    targets: readonly NodeView[],
  ): Promise<Pick<Plan, 'needsApproval' | 'release'>> {
    const release = admit(staged, await this.#records.authors(), systemClock.wall());
    const { name, version, tier } = release.manifest;
    const installed = before?.value.releases[0].manifest;
    if (targets.length === 0)
      throw new Fault(ERROR_CODE.invalidCommandLine, `${name} is not installed on any node yet`, {
        next: inTerminal('Run `robonet plugin install` with --on NODE or --all.'),
      });
    if (installed !== undefined && compareVersions(version, installed.version) < 0)
      throw conflict(
        `version check failed: ${name} ${version} is older than the installed ${installed.version}`,
        inTerminal(`Run \`robonet plugin rollback ${name}\`.`),
      );
    this.#checkNames(release.manifest);
    const grants = before === undefined ? [] : this.#records.grantsOf(before.value);
    const isPrivileged = needsGrant(release) || tier < (installed?.tier ?? tier);
    return { release, needsApproval: isPrivileged && !targets.every(({ aid }) => isGranted(release, grants, aid)) };
  }

  #checkNames({ name, skills, queries }: Manifest): void {
    const others = this.#records.all().filter(({ key }) => key !== name);
    if (others.length >= LIMITS.pluginsMax)
      throw conflict(`a mesh has at most ${String(LIMITS.pluginsMax)} plugins`, 'Remove one first.');
    const owners = [
      { owner: 'roboNet', skills: [SCRIPT_SKILL], queries: QUESTIONS.map((question): string => question.name) },
      ...others.map(({ key, value: { releases } }) => {
        const [{ manifest }] = releases;
        return {
          owner: `the plugin ${key}`,
          skills: Object.keys(manifest.skills),
          queries: Object.keys(manifest.queries),
        };
      }),
    ];
    for (const each of owners) {
      const taken =
        each.skills.find((skill) => Object.hasOwn(skills, skill)) ??
        each.queries.find((query) => Object.hasOwn(queries, query));
      if (taken !== undefined)
        throw conflict(
          `name check failed: ${each.owner} already has a skill or query '${taken}'`,
          'Rename it in plugin.yaml.',
        );
    }
  }

  /**
   * Returns the writes that delete the grants of removed plugins. They are added to an approved transaction, because
   * only an approved write can delete a grant.
   */
  #unusedGrants(): readonly Write<unknown>[] {
    const used = new Set(this.#records.all().map(({ value }) => value.id));
    for (const { id } of this.#records.retained()) used.add(id);
    const { entries } = this.#platform.store.local.list(KEYS.grants);
    return entries
      .filter(({ key }) => !used.has(key.slice(KEYS.grants.length).split('/')[0] ?? ''))
      .map(({ key }) => ({ kind: 'delete', key }));
  }

  async #commit(
    by: Principal,
    name: string,
    revision: number,
    changes: readonly Write<unknown>[],
    dryRun = false,
  ): Promise<void> {
    const writes = [...changes, ...this.#records.retain(this.#records.installations.local.get(name)?.value, by)];
    if (
      !(await this.#platform.store.as(by).transact({ checks: [unchanged(name, revision)], writes, dryRun })).succeeded
    )
      throw changedMeanwhile(name);
  }
}

function unchanged(name: string, revision: number): Check {
  return { kind: 'revision', key: KEYS.installations + name, equals: revision };
}

function changedMeanwhile(name: string): Fault {
  return conflict(
    `another command changed ${name}`,
    inTerminal(`Look at \`robonet plugin show ${name}\`, then try again.`),
  );
}
