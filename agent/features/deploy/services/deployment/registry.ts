/** Creates, changes and removes services. Each change is one transaction that also extends the history. */
import { randomUUID } from 'node:crypto';
import type { DeployRequest, Effect, MoveIn, Target } from '../public/deployment.ts';
import { hasValues } from '../public/values.ts';
import { diffOf } from '../public/difference.ts';
import { sizeProblemOf } from '../public/stored-spec.ts';
import type { Author } from '#agent/platform/authority/author.ts';
import type { Api, OutputOf } from '#agent/platform/contract/contract.ts';
import { factsOf, termsOf } from '#agent/platform/peers/selection.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import { canonicalJson } from '#agent/platform/codec/canonical-json.ts';
import { Wakeup } from '#agent/platform/control/wakeup.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { advise, inTerminal, listing } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { parseTerms } from '#mesh/routing/terms.ts';
import type { Check, Entry, Transaction, Write } from '#mesh/store/types.ts';
import { describeRun, onlyStopsOrScales, purposeOfChange } from './change-text.ts';
import { checkPushers, completeContainers } from './container-definition.ts';
import { nameProgram, stopPeriodOf } from '../public/containers.ts';
import type { Applied, ChangeAction } from '../public/schemas.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { errors, refused } from '../public/errors.ts';
import { actorOf, type Change, keptSources, supplierOf, withChange } from '../records/history.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import { usesWebPort } from '../cluster/endpoints.ts';
import { sharersOf } from '../cluster/shared-address.ts';
import { requireReadable } from '../cluster/spec-format.ts';
import type { Parts } from '../cluster/parts.ts';
import { type Approved, subjectOf } from '../cluster/permissions.ts';
import { hiddenInPlan } from '../cluster/value-access.ts';
import { withoutSecret } from '../cluster/rank-nodes.ts';
import {
  type Assignment,
  type Deployments,
  type LastDeployment,
  type SourceReference,
  type Definition,
  awaitedHomeOf,
  KEYS,
  describeRestore,
  putDefinition,
  putHistory,
  putPlacement,
  UNPLACED,
} from '../records/records.ts';
import { isUnversioned, type Overrides, withSettingsOf } from '../records/overrides.ts';
import { isPrivileged, isSameButForRestart, rolledBack, versionOf } from '../public/versions.ts';
import type { Succession } from './draft.ts';
import { confirmUpdate } from './delegate-updates.ts';
import { endingOf, fallbackOf, removedVersion } from './removed-version.ts';
import { awaitReturnedFolders } from './returned-folders.ts';
import { replacedSources } from './replaced-sources.ts';
import { hasVolumes } from '../data/volume-link.ts';
import { checkMode } from '../cluster/global-services.ts';

const STOP_POLL_MS = 100;

interface Request extends Omit<DeployRequest, 'target'> {
  readonly spec: ServiceSpec;
  readonly dryRun?: boolean;
  readonly restore?: string | undefined;
  readonly action?: ChangeAction;
  /** The id of the deployment. */
  readonly id?: string | undefined;
  readonly kind?: Target['kind'];
  /** True for an update to given digests, which a standing approval may cover. */
  readonly isUnattended?: boolean;
  /** The source to store. Undefined keeps the present source, and null means no source. */
  readonly source?: SourceReference | null | undefined;
  readonly succession?: Succession | undefined;
  /** The name of a secret that is not stored yet, but will be by the time of the commit. */
  readonly pendingSecret?: string | undefined;
  /** The writes that store `pendingSecret` in the same approved transaction. */
  readonly secretWrites?: readonly Write[] | undefined;
  /** The settings from commands after this change. Undefined keeps the record of them. */
  readonly overrides?: Overrides | undefined;
  readonly moveIn?: MoveIn | undefined;
  /** True if another program gets stored values that the caller may not read. */
  readonly keepsUnreadableValues?: boolean;
  readonly folderNode?: string | undefined;
  readonly fileNode?: string | undefined;
}

interface Changed {
  readonly applied: Applied;
  readonly spec: ServiceSpec;
  readonly effects: readonly Effect[];
}

export const conflict = (name: string): Fault =>
  refused(`${name} was changed by another command`, advise`Check ${listing('service list')} and try again.`);

export class Registry {
  readonly #parts: Parts;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Validates a new definition, and then commits it or requests its approval. Only the planner calls this method. */
  async change(request: Request, by: Principal): Promise<Changed> {
    const { name, spec: given, ifRevision, reason, dryRun = false, skipPlacement, adopt, action } = request;
    const { restore, pendingSecret, succession, keepsUnreadableValues = false } = request;
    const { platform, records, nodes, permissions } = this.#parts;
    const existing = await records.definitions.get(name);
    const before = existing?.value.spec;
    const on = given.on.map((node) => (before?.on.includes(node) === true ? node : platform.members.find(node).aid));
    const completed = completeContainers(
      this.#parts,
      name,
      { ...given, on: [...new Set(on)].sort() },
      before,
      pendingSecret,
    );
    const spec = await this.#parts.encryption.withVersion(name, completed, before);
    const version = versionOf(spec);
    const isNewVersion = before === undefined || versionOf(before) !== version;
    const isAdoption =
      !isNewVersion && (adopt === true || permissions.revocation(name, spec, existing?.value.author) !== null);
    const hasFailed =
      records.placementOf(name).failed.includes(version) || records.failuresOf(name, version).length > 0;
    const isRetry = hasFailed && (isNewVersion || diffOf(before, spec).length === 0);
    const effects: Effect[] = [];
    const note = (kind: Effect['kind'], text: string): void =>
      void effects.push({ kind, level: 'change', subject: name, text });
    if (isRetry) note('retry', 'retry: the version that failed');
    const asksToRun = request.kind === 'start' || request.kind === 'compose';
    if (asksToRun && this.#parts.diskStops.anywhere(name) !== undefined)
      note('retry', 'start: it was stopped for its disk space');
    // The warning about an undone update is in a record that only an admin's key or an approval may change.
    const acceptsUndo = request.kind !== 'update' && records.undoneTo(name, spec) !== undefined;
    const isClosed = permissions.isClosedTo(name, by);
    if (acceptsUndo && isClosed) note('retry', 'keep: the version from before the failed update');
    const endsMove = existing?.value.movingIn !== undefined && request.moveIn?.isPreparation !== true;
    // Otherwise the change of the replicas ends the move.
    if (endsMove && spec.replicas === 0) note('source', 'move from Docker: finish');
    if (isAdoption) note('author', `new author: ${by.name}`);
    if (restore !== undefined) note('restore', `volumes: return to ${describeRestore(spec, restore)}`);
    const hidden = keepsUnreadableValues ? 'all' : hiddenInPlan(this.#parts, name, by, [before, spec]);
    const diff = [
      ...diffOf(before === undefined ? {} : nodes.withNames(before), nodes.withNames(spec), hidden),
      ...effects.map(({ text }) => text),
    ];
    const changesOnlyDigests = request.isUnattended === true && before !== undefined && isNewVersion;
    const delegated = changesOnlyDigests
      ? permissions.delegatedUpdate(platform.members.self().aid, name, before, spec)
      : undefined;
    const needsGrant =
      delegated === undefined && (permissions.needsApproval(name, spec) || (isAdoption && isPrivileged(spec)));
    if (request.secretWrites !== undefined && !needsGrant && diff.length === 0) throw conflict(name);
    const revision = existing?.revision ?? 0;
    if (diff.length === 0 && !needsGrant) {
      if (!dryRun) await this.#noteUnchanged(request, spec, revision, by);
      return { applied: { change: 'unchanged', diff, version, needsApproval: false, request: null }, spec, effects };
    }
    const onlyScales = !isNewVersion && onlyStopsOrScales(before, spec);
    const exceedsManager = by.isManager === true && !onlyScales && !permissions.isOpenToManagers(name);
    const exceedsCaller =
      isClosed || keepsUnreadableValues || (isNewVersion && permissions.reachesClosedService(name, spec, by));
    const isMovingIn = request.moveIn !== undefined;
    const isPreparation = request.moveIn?.isPreparation === true;
    const takesWebPort = isPreparation && usesWebPort(name, spec) && !platform.authority.actsAsAdmin(by);
    const needsApproval =
      request.secretWrites !== undefined ||
      succession !== undefined ||
      needsGrant ||
      exceedsManager ||
      takesWebPort ||
      (delegated === undefined && exceedsCaller);
    if (ifRevision !== undefined && ifRevision !== revision)
      throw ifRevision === 0
        ? refused(
            `${name} already exists with another definition`,
            inTerminal(`Use \`robonet service update ${name}\`.`),
          )
        : conflict(name);
    checkMode(this.#parts, name, spec, before);
    if (hasVolumes(spec) && spec.replicas > 1)
      throw refused(
        'a volume has one writer, so its service has one replica',
        inTerminal('Leave out --replicas; standbys keep the copies.'),
      );
    if (isNewVersion) this.#check(name, spec);
    platform.policy.check(by, this.#parts.publisher.touchesOf(name, spec, isMovingIn));
    // A renamed app keeps ports and a node that the checks would find taken by itself.
    if (succession === undefined) await this.#parts.publisher.check(name, spec, isMovingIn);
    await requireReadable(this.#parts, name, spec);
    if (
      succession === undefined &&
      before?.publish?.address !== spec.publish?.address &&
      sharersOf(this.#parts.records, name, spec).length > 0
    )
      await requireReadable(this.#parts, name, spec, 'the address of another app');
    // Reverting an unprotected service must not make it protected, as an admin's giving it volumes would.
    const staysPlain = action === 'undone' && !permissions.isProtected(name) && !isPrivileged(spec);
    const hasUntrustedImage = !staysPlain && (await checkPushers(this.#parts, succession?.from ?? name, spec, by));
    if (delegated !== undefined && hasUntrustedImage)
      throw refused(`an image of ${name} was pushed without an admin's key`, 'Push it again as an admin.');
    if (isNewVersion && skipPlacement !== true && succession === undefined)
      await this.#checkPlacement(name, withoutSecret(spec, pendingSecret));
    if (delegated !== undefined && !dryRun) await confirmUpdate(this.#parts, name, spec);

    const author = platform.authority.sign(by, subjectOf(name, spec));
    const removed = succession === undefined ? removedVersion(this.#parts, name, spec) : undefined;
    const fallbacks =
      removed === undefined ? [] : [{ spec: removed, author: platform.authority.sign(by, subjectOf(name, removed)) }];
    const stored = isPreparation ? { ...spec, replicas: 0 } : spec;
    const definition: Definition = {
      spec: stored,
      ...(isPreparation && { movingIn: { by: by.name, node: by.node, replicas: spec.replicas } }),
      previous: (isNewVersion ? (before ?? succession?.previous) : existing?.value.previous) ?? null,
      author: isNewVersion || isAdoption || needsGrant ? author : existing?.value.author,
      attempt: isNewVersion || isRetry || restore !== undefined ? revision : existing?.value.attempt,
      restore,
    };
    const key = records.keyOf(name);
    const recorded = action ?? (succession === undefined ? this.#actionOf(name, before, spec) : 'updated');
    const { checks, writes } = this.#record(name, existing, recorded, stored, author, request);
    checks.push(...(succession?.own.checks ?? []));
    writes.push(
      ...(succession?.own.writes ?? []),
      ...(delegated ?? []),
      ...(succession === undefined ? this.#resumedPlacement(request, fallbacks[0]) : []),
      ...(staysPlain ? [] : permissions.protect(name, spec, by)),
      this.#putDeployment(request, spec, by),
      putDefinition(name, definition, key),
    );
    const change = before === undefined ? 'created' : 'updated';
    const applied: Applied = { change, diff, version, needsApproval, request: null };
    if (needsApproval && !dryRun) {
      // The audit keeps the reason, but not the transaction.
      const summary =
        onlyScales && spec.replicas === 0
          ? purposeOfChange(name, before, definition)
          : `${describeRun(name, nodes.withNames(spec))}; it runs ${nameProgram(spec)}`;
      const transaction = {
        checks,
        writes: [
          ...writes.reverse(),
          ...(needsGrant ? permissions.approve(name, [{ spec, author }, ...fallbacks]) : []),
        ],
      };
      const others = {
        checks: succession?.others.checks ?? [],
        writes: [...(request.secretWrites ?? []), ...(succession?.others.writes ?? [])],
      };
      const pending = await platform.store.as(by).requestApproval(transaction, reason ?? summary, others);
      return { applied: { ...applied, request: pending.request }, spec, effects };
    }
    const isSameProgram = before !== undefined && isSameButForRestart(before, spec);
    const mayChangeData = !isSameProgram || restore !== undefined;
    if (mayChangeData && !dryRun) await this.#parts.volumes.keepUndoPoint(name, spec, by);
    if (!(await platform.store.transact({ checks, writes, dryRun })).succeeded) throw conflict(name);
    return { applied, spec, effects };
  }

  /** Makes the last healthy version the definition again. That version keeps its author, approval and source. */
  async undo(
    { name, version, spec: healthy, author }: Assignment,
    last: LastDeployment,
    reason: string,
  ): Promise<void> {
    const { platform, records } = this.#parts;
    const existing = records.find(name);
    const { spec: failed, attempt } = existing.value;
    const isNameWithdrawn = rolledBack(failed, healthy).publish === undefined;
    const restored = {
      ...healthy,
      replicas: Math.min(failed.replicas, healthy.replicas || 1),
      stopped: failed.stopped,
      publish: isNameWithdrawn ? undefined : healthy.publish,
    };
    // A command may have changed such a setting since the healthy version was last assigned.
    const commanded = records.deploymentsOf(name).overrides?.settings.map(({ key }) => key) ?? [];
    const spec = withSettingsOf(restored, failed, commanded.filter(isUnversioned));
    const by = platform.authority.sign(platform.authority.ofAgent('services'), subjectOf(name, spec));
    const { checks, writes } = this.#record(name, existing, 'undone', spec, by);
    const value: Deployments = {
      ...records.deploymentsOf(name),
      last: { ...last, undo: { version, reason }, isComplete: false },
    };
    writes.push(putDefinition(name, { spec, previous: failed, author, attempt }, records.keyOf(name)), {
      kind: 'put',
      key: KEYS.deployments + name,
      value,
    });
    await platform.store.transact({ checks, writes });
  }

  /** Removes a service and waits for its replicas to stop. Returns the names of the nodes on which it may still run. */
  async stop(name: string, by: Principal, signal: AbortSignal): Promise<string[]> {
    await this.#parts.records.definitions.get(name);
    const hosts = this.#hostsOf(name);
    await this.remove(name, by, 'stopped');
    return this.awaitStop(name, hosts, signal);
  }

  async requestStop(name: string, by: Principal, dryRun: boolean): Promise<OutputOf<Api['services.request-stop']>> {
    const { platform, records, permissions } = this.#parts;
    await records.definitions.get(name);
    const removal = this.#removal(name, by, 'stopped');
    const result = { needsApproval: permissions.isClosedTo(name, by), request: null, nodes: this.#hostsOf(name) };
    return dryRun
      ? result
      : { ...result, request: (await platform.store.requestApproval(removal, `stop the service ${name}`)).request };
  }

  async awaitStop(name: string, hosts: readonly string[], signal: AbortSignal): Promise<string[]> {
    const { records, nodes, progress } = this.#parts;
    const specs = records.historyOf(name).flatMap(({ spec }) => spec ?? []);
    const timeouts = specs.map((spec) => stopPeriodOf(spec) + (spec.containers ? LIMITS.containerRemovalMs : 0));
    const deadline = systemClock.mono() + LIMITS.stopGraceMs + Math.max(LIMITS.stopGraceMs, ...timeouts);
    const unconfirmed = hosts.map(async (node) => {
      // Only the leader is told that a replica has stopped.
      const wakeup = new Wakeup();
      progress.on('change', wakeup.wake);
      try {
        while (nodes.isOnline(node) && systemClock.mono() < deadline) {
          if ((await nodes.reports()(node))?.replicas.some((replica) => replica.name === name) === false) return [];
          await wakeup.sleep(STOP_POLL_MS, signal);
          signal.throwIfAborted();
        }
        return [nodes.nameOf(node)];
      } finally {
        progress.off('change', wakeup.wake);
      }
    });
    const running = (await Promise.all(unconfirmed)).flat();
    if (running.length === 0) await awaitReturnedFolders(this.#parts, name, signal);
    return running;
  }

  async remove(name: string, by: Principal, action: ChangeAction, dryRun = false): Promise<void> {
    const { platform, permissions } = this.#parts;
    const removal = this.#removal(name, by, action);
    if (permissions.isClosedTo(name, by))
      throw new Fault(
        errors.serviceProtected,
        `${name} is protected, so stopping it needs an admin's key or an approval`,
        {
          next: inTerminal(`Run \`robonet service stop ${name}\`, which requests the approval.`),
        },
      );
    if (!dryRun && !(await platform.store.transact(removal)).succeeded) throw conflict(name);
  }

  /**
   * Records a deployment that leaves the definition unchanged: stores its new source, or clears the warning about an
   * undone update when the user deploys the version that the undo restored.
   */
  async #noteUnchanged(request: Request, spec: ServiceSpec, revision: number, by: Principal): Promise<void> {
    const { platform, records, permissions } = this.#parts;
    const { name, source, kind } = request;
    const isNewSource = source != null && source.digest !== records.sourceOf(name)?.digest;
    if (permissions.isClosedTo(name, by)) {
      // Unlike a folder's files, an edit exists nowhere else, so it must not be dropped silently.
      if (isNewSource && kind === 'edit')
        platform.policy.check(by, [permissions.touchOf(name, 'save an edit that changes no setting')]);
      return;
    }
    const acceptsUndo = kind !== 'update' && records.undoneTo(name, spec) !== undefined;
    const hasNewOverrides =
      request.overrides !== undefined &&
      canonicalJson(request.overrides) !== canonicalJson(records.deploymentsOf(name).overrides ?? null);
    if (!isNewSource && !acceptsUndo && !hasNewOverrides) return;
    const { succeeded } = await platform.store.transact({
      checks: [{ kind: 'revision', key: KEYS.definitions + name, equals: revision }],
      writes: [this.#putDeployment(request, spec, by)],
    });
    if (!succeeded) throw conflict(name);
  }

  #putDeployment(
    {
      name,
      id = randomUUID(),
      kind = 'spec',
      source: given,
      isUnattended,
      overrides,
      moveIn,
      folderNode,
      fileNode,
      succession,
    }: Request,
    spec: ServiceSpec,
    by: Principal,
  ): Write<unknown> {
    const { platform, records } = this.#parts;
    const version = versionOf(spec);
    const isSameApp = spec.containers !== undefined && records.definitions.local.get(name) !== undefined;
    const kept = records.sourceOf(name, version) ?? (isSameApp ? records.sourceOf(name) : undefined);
    const source = given === undefined ? kept : given;
    const others = records.deploymentsOf(name).sources.filter((each) => each.version !== version);
    const all = source == null ? others : [...others, { ...source, version }];
    const { versions, failed } = records.placementOf(name);
    const current = records.definitions.local.get(name);
    const earlier = current && records.rollbackOf(current);
    const needed = [...Object.keys(versions), ...(earlier == null ? [] : [versionOf(earlier)])];
    const continues = current !== undefined || succession !== undefined;
    const value: Deployments = {
      last: {
        id,
        kind,
        version,
        at: platform.clock.wall(),
        isComplete: false,
        ...(isUnattended === true && { isUnattended }),
      },
      replaced: replacedSources(this.#parts, name, source, by),
      sources: keptSources(all, needed, failed),
      dockerNode: moveIn === undefined ? records.deploymentsOf(succession?.from ?? name).dockerNode : moveIn.node,
      folderNode: folderNode ?? (continues ? records.deploymentsOf(succession?.from ?? name).folderNode : undefined),
      overrides: overrides ?? records.deploymentsOf(name).overrides,
      fileNode: fileNode ?? (continues ? records.deploymentsOf(succession?.from ?? name).fileNode : undefined),
      formerNodes: moveIn?.node === undefined ? this.#formerNodesOf(name) : [moveIn.node],
    };
    return { kind: 'put', key: KEYS.deployments + name, value };
  }

  /** Returns the write with which a service that is deployed again keeps what it had before its removal. */
  #resumedPlacement({ name, moveIn }: Request, fallback: Approved | undefined): Write<unknown>[] {
    const { records } = this.#parts;
    const home = moveIn === undefined ? records.deploymentsOf(name).formerHome : undefined;
    if (fallback === undefined && home === undefined) return [];
    return [
      putPlacement(
        name,
        { ...UNPLACED, ...(fallback && fallbackOf(fallback)), ...(home && { home }) },
        records.keyOf(name),
      ),
    ];
  }

  #hostsOf(name: string): string[] {
    return this.#parts.records.placementOf(name).replicas.map(({ node }) => node);
  }

  #formerNodesOf(name: string): readonly string[] | undefined {
    const hosts = this.#parts.records.isGlobal(name) ? [] : this.#hostsOf(name);
    return hosts.length > 0 ? hosts : this.#parts.records.deploymentsOf(name).formerNodes;
  }

  #removal(name: string, by: Principal, action: ChangeAction): Transaction<unknown> {
    const { platform, records, permissions } = this.#parts;
    const { checks, writes } = this.#record(
      name,
      records.find(name),
      action,
      null,
      platform.authority.sign(by, subjectOf(name, null)),
    );
    // Protected and unprotected services are counted separately, so that a member cannot evict the source, images and
    // names of a protected service.
    const stopped = records.histories.local
      .list('')
      .entries.filter(({ key }) => records.definitions.local.get(key) === undefined)
      .filter(({ key }) => permissions.isProtected(key) === permissions.isProtected(name));
    const expired = stopped.sort((a, b) => b.revision - a.revision).slice(LIMITS.stoppedMax - 1);
    const formerHome = awaitedHomeOf(records.placementOf(name));
    const keys = [
      KEYS.definitions + name,
      KEYS.placements + name,
      ...expired.flatMap(({ key }) => [KEYS.histories + key, KEYS.deployments + key]),
    ];
    return {
      checks,
      writes: [
        ...keys.map((key): Write<unknown> => ({ kind: 'delete', key })),
        ...writes,
        {
          kind: 'put',
          key: KEYS.deployments + name,
          value: { ...records.deploymentsOf(name), formerNodes: this.#formerNodesOf(name), formerHome },
        },
        ...permissions.protect(name, null, by),
      ],
    };
  }

  /**
   * Returns the checks and writes that all changes share: the history entry, and the end of the approvals that the
   * change withdraws.
   */
  #record(
    name: string,
    existing: Entry<Definition> | undefined,
    action: ChangeAction,
    spec: ServiceSpec | null,
    author: Author,
    { succession, keepsUnreadableValues = false }: Pick<Request, 'succession' | 'keepsUnreadableValues'> = {},
  ): { checks: Check[]; writes: Write<unknown>[] } {
    const { records, permissions } = this.#parts;
    const stored = records.histories.local.get(name);
    const history = succession?.history ?? stored?.value ?? [];
    // Older agents change the definition without the history.
    const isRecorded = existing === undefined || existing.revision === stored?.revision;
    const earlier: readonly Change[] = isRecorded
      ? history
      : [...history, { at: 0, node: '', action: 'updated', spec: existing.value.spec }];
    const ended = spec === null ? endingOf(this.#parts, name) : undefined;
    const first = spec !== null && hasValues(spec) ? supplierOf(earlier, spec) : undefined;
    // An approval lets the author run the values that it has kept, but not read them.
    const supplied = first ?? (keepsUnreadableValues ? '' : undefined);
    const supplier = supplied === actorOf(author) ? undefined : supplied;
    const added: Change = { at: author.at, node: author.node, action, spec, author, ended, supplier };
    return {
      checks: [
        { kind: 'revision', key: KEYS.definitions + name, equals: existing?.revision ?? 0 },
        { kind: 'revision', key: KEYS.histories + name, equals: stored?.revision ?? 0 },
      ],
      writes: [
        ...permissions.withdraw(name, spec),
        putHistory(
          name,
          withChange(earlier, added, records.placementOf(name).failed, records.all().length),
          records.keyOf(name),
        ),
      ],
    };
  }

  #actionOf(name: string, before: ServiceSpec | undefined, spec: ServiceSpec): ChangeAction {
    if (before !== undefined)
      return versionOf(before) === versionOf(spec) && before.replicas !== spec.replicas ? 'scaled' : 'updated';
    const last = this.#parts.records.historyOf(name).findLast((change) => change.spec !== null)?.spec;
    return last != null && versionOf(last) === versionOf(spec) ? 'restored' : 'created';
  }

  #check(name: string, spec: ServiceSpec): void {
    if (spec.command.length === 0 && spec.containers === undefined)
      throw refused('a service needs a command or an image', inTerminal('Give a command after --, or --image.'));
    if (spec.health !== undefined && spec.port === undefined)
      throw refused('a health path needs a port', inTerminal('Add --port with the port that the service listens on.'));
    const tooLarge = sizeProblemOf(spec);
    if (tooLarge !== undefined)
      throw refused(
        tooLarge,
        inTerminal(
          'Mount one folder instead of many files, or copy long scripts to the nodes with `robonet file put`.',
        ),
      );
    if (this.#parts.records.all().filter(({ key }) => key !== name).length >= LIMITS.servicesMax)
      throw refused(
        `a mesh has at most ${String(LIMITS.servicesMax)} services`,
        inTerminal('Remove one with `robonet service stop`.'),
      );
    const terms = parseTerms(spec.needs);
    if (terms.kind === 'problem') throw new Fault(ERROR_CODE.invalidTask, terms.problem);
  }

  async #checkPlacement(name: string, spec: ServiceSpec): Promise<void> {
    const { platform, nodes } = this.#parts;
    const members = platform.members.list();
    termsOf(spec.needs, members.map(factsOf));
    const why = spec.replicas === 0 ? null : await nodes.whyNone(members, name, spec, nodes.reports(0, name));
    const next = inTerminal('Remove the cause on one of these nodes, or change --on, --needs or --port.');
    if (why !== null) throw new Fault(ERROR_CODE.noNodeMeetsRequirements, `no node can run ${name}. ${why}`, { next });
  }
}
