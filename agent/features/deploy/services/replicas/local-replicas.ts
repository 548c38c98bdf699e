/** Runs the replicas that are assigned to this node. Reads the local copy of the store, so it needs no quorum. */
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import type { Holds } from '#agent/features/cluster/holds/contract.ts';
import type { Secrets } from '#agent/features/security/secrets/contract.ts';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import { resolverOf } from '#agent/platform/workloads/container-arguments.ts';
import type { LogQuery } from '#agent/platform/workloads/workloads.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ignoreFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { secretValuesOf } from '../public/containers.ts';
import { SPEC_FORMAT } from '../public/spec.ts';
import type { NodeReport, ReplicaStatus } from '../public/schemas.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';
import { devicesOf } from '../placement/devices.ts';
import { lacksMemory } from './memory-kills.ts';
import { isSelected, matches } from '../cluster/nodes.ts';
import { interruptionByUpdate } from '../cluster/interruptions.ts';
import type { Parts } from '../cluster/parts.ts';
import { assignment, type Assignment } from '../records/records.ts';
import { LabelRestarts } from './label-restarts.ts';
import { containerFingerprints } from './container-changes.ts';
import { Replica } from './replica.ts';
import { absenceOf } from '../cluster/local-devices.ts';
import { obstructingDevice } from './device-obstacle.ts';
import { type CursorLine, type ProcessState, type Supervisor, unstartedOf } from './supervisor.ts';
import { Update } from './update.ts';
import { PORT_HOLDS } from '#agent/platform/workloads/port-hold.ts';
import { OUTSIDE_TRAFFIC } from '#agent/platform/workloads/outside-traffic.ts';
import { SavedLogs } from './saved-logs.ts';
import { FENCES, sinceBoot } from '#agent/platform/workloads/fence.ts';
import { variablesOn, withVariables } from '../records/node-selectors.ts';
import { isGlobal } from '../public/versions.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { fallback, VersionChoice } from './version-choice.ts';

const savedState = z.object({
  mesh: z.string().nullable(),
  revision: z.int(),
  assignments: z.array(assignment.extend({ fallback: fallback.optional() })),
});
type SavedAssignment = z.infer<typeof savedState>['assignments'][number];

export class LocalReplicas {
  readonly savedLogs: SavedLogs;
  readonly #parts: Parts;
  readonly #secrets: Secrets;
  readonly #supervisor: Supervisor;
  readonly #holds: Holds;
  readonly #labelRestarts: LabelRestarts;
  readonly #replicas = new Map<string, Replica>();
  readonly #choices = new WeakMap<Replica, VersionChoice>();
  readonly #file: StateFile;
  /**
   * The state that is saved for the next agent: which units may be running, and the revision that a copy of the store
   * needs to overrule that list.
   */
  #saved: z.infer<typeof savedState> = { mesh: null, revision: 0, assignments: [] };
  readonly #stoppedForDisk = new Set<string>();
  /** By app that the owner has stopped on this node, the version that was healthy until then. */
  readonly #resumable = new Map<string, string>();
  #lastResidents: ReadonlySet<string> = new Set();
  #isReady = false;
  /** Whether the store was current when the replicas were resumed. */
  #wasCurrent = false;

  constructor(parts: Parts, secrets: Secrets, supervisor: Supervisor, holds: Holds) {
    this.#holds = holds;
    this.#labelRestarts = new LabelRestarts(parts.platform, holds);
    this.savedLogs = new SavedLogs(parts);
    this.#parts = parts;
    this.#secrets = secrets;
    this.#supervisor = supervisor;
    const unsubscribe = supervisor.onChange((name) => this.#replicas.get(name)?.onProcessChange());
    parts.platform.signal.addEventListener('abort', unsubscribe);
    this.#file = parts.platform.state.file({ name: 'replicas.json', isCache: true });
    try {
      this.#saved = this.#file.readJson((json) => savedState.parse(json)).value ?? this.#saved;
    } catch (error) {
      parts.platform.log('warning', `${this.#file.path} is unreadable and will be rebuilt: ${messageOf(error)}`);
    }
  }

  /**
   * Starts the saved replicas. First catches up with the store if a quorum responds in time, because replicas may have
   * moved while this node was off.
   */
  async #startSaved(): Promise<void> {
    const { store, signal } = this.#parts.platform;
    for (const each of this.#saved.assignments) if (this.#isOwn(each)) this.#add(each);
    const deadline = systemClock.mono() + LIMITS.startupGraceMs;
    let isCurrent = false;
    while (!isCurrent && !signal.aborted && systemClock.mono() < deadline) {
      isCurrent = (await store.list('', { limit: 1 }).catch(() => null)) !== null;
      if (!isCurrent) await systemClock.sleep(LIMITS.startingCheckMs);
    }
    for (const each of this.#saved.assignments) this.#add(each);
    this.#isReady = true;
    this.#wasCurrent = isCurrent;
    this.sync();
  }

  /**
   * Whether the replica belongs to this node: it is global, or tied to this remote device. Such a replica never moves,
   * so it starts without waiting for the mesh.
   */
  #isOwn({ spec }: Assignment): boolean {
    return isGlobal(spec) || (spec.on.length === 1 && isRemote(this.#parts.platform.members.self()));
  }

  /**
   * Resumes the saved replicas, and removes leftover units and containers. May be repeated after a failure, as when
   * systemd does not respond early in a boot.
   */
  async resume(): Promise<void> {
    const { signal } = this.#parts.platform;
    if (!this.#isReady) await this.#startSaved();
    // Units that the file lacks, because it was lost or could not be written.
    if (this.#wasCurrent && !signal.aborted)
      for (const name of await this.#supervisor.adopt())
        if (!this.#replicas.has(name)) await this.#supervisor.stop(name);
    const engine = this.#parts.platform.workloads.containers;
    if (engine.isInstalled() && !signal.aborted) {
      await this.#removeLeftovers();
      await engine.upgradeRunning();
    }
  }

  /**
   * Starts, changes and stops the local replicas to match the store. A node that the mesh refuses no longer receives
   * the store, so it stops all its replicas.
   */
  sync(): void {
    const { platform, records, nodes } = this.#parts;
    if (platform.signal.aborted || (!this.#isReady && this.#replicas.size === 0)) return;
    const { self, mesh, state } = platform.node.ownStatus();
    const isMember = mesh !== null && state !== 'refused';
    const revision = isMember ? records.revision : 0;
    if (isMember && mesh.id === this.#saved.mesh && revision < this.#saved.revision) return;
    const assigned = isMember ? nodes.assignedTo(self.aid) : [];
    const assignments = new Map(
      assigned.map((each) => [each.name, { ...each, variables: variablesOn(self, each.spec) }]),
    );
    // A replica waits for the key of its next version, and keeps running meanwhile.
    const encrypted = assigned.flatMap(({ name, spec }) => (this.#parts.encryption.awaitsKey(name, spec) ? name : []));
    const undecided = new Set([...(isMember ? this.#parts.appKeys.undecided() : []), ...encrypted]);
    if (this.#isReady) for (const each of assignments.values()) if (!undecided.has(each.name)) this.#add(each);
    for (const [name, replica] of this.#replicas)
      if (!undecided.has(name)) this.#assign(replica, assignments.get(name));
    for (const name of this.#stoppedForDisk) {
      if (this.#parts.diskStops.of(name) !== undefined) continue;
      this.#stoppedForDisk.delete(name);
      void this.#replicas.get(name)?.expectRestart(Promise.resolve());
    }
    this.#save(mesh?.id ?? null, revision);
    this.#followDepartures();
  }

  /** Returns the services whose containers belong on this node: its replicas, and those that were stopped here. */
  #residents(): readonly string[] {
    const { platform, records } = this.#parts;
    const { aid } = platform.members.self();
    const stopped = records.all().flatMap(({ key }) => (records.keepsContainers(key, aid) ? key : []));
    return [...this.#replicas.keys(), ...stopped];
  }

  async #removeLeftovers(): Promise<void> {
    await this.#parts.platform.workloads.containers.removeLeftovers(this.#residents());
  }

  /** Removes the containers that a stop has kept, once their service is removed or runs on another node. */
  #followDepartures(): void {
    const { health, workloads } = this.#parts.platform;
    const residents = new Set(this.#residents());
    const hasDeparture = [...this.#lastResidents].some((name) => !residents.has(name));
    this.#lastResidents = residents;
    for (const name of this.#resumable.keys()) if (!residents.has(name)) this.#resumable.delete(name);
    if (hasDeparture && this.#isReady && workloads.containers.isInstalled())
      health.loop('removing the containers of apps that have left').runUntilDone(() => this.#removeLeftovers());
  }

  /**
   * Rereads the store if a replica is stopped for filling a disk. Call this before a report, so that a start command on
   * another node does not mistake the stop that it has just ended for a failure.
   */
  async refreshDiskStops(): Promise<void> {
    if (this.#stoppedForDisk.size === 0) return;
    const read = this.#parts.platform.store.list('', { limit: 1 }).catch(() => null); // it also reports without a quorum
    await Promise.race([read, systemClock.sleep(LIMITS.startingCheckMs)]);
    this.sync();
  }

  onVolumesChange(): void {
    for (const replica of this.#replicas.values()) replica.onVolumesChange();
  }

  /** `only` leaves out the replicas of other services. */
  report(only?: string): NodeReport {
    const { workloads, redactor } = this.#parts.platform;
    const replicas = [...this.#replicas].filter(([name]) => name === (only ?? name));
    return {
      refusal: workloads.refusal(),
      specFormat: SPEC_FORMAT,
      replicas: replicas.map(([name, replica]) => {
        const current = replica.currentStatus();
        const status = this.#choices.get(replica)?.report(current) ?? current;
        const detail = status.detail === null ? null : redactor.mask(status.detail);
        const postponed = this.#holds.waitingChangeOf(name);
        return { name, ...status, detail, ...(postponed !== undefined && { postponed }) };
      }),
    };
  }

  /** Returns the lines unmasked, and makes sure that the redactor knows the service's secrets. */
  async logs(name: string, query: LogQuery): Promise<readonly CursorLine[]> {
    const current = this.#replicas.get(name)?.assignment;
    // After an agent restart, the redactor does not know the secrets of an adopted replica yet.
    if (current !== undefined && query.after === undefined) await this.#readSecrets(current);
    const stopped = current === undefined ? this.#parts.records.definitions.local.get(name)?.value : undefined;
    // A node that may not read the secrets has not run the service with them.
    if (stopped !== undefined && query.after === undefined)
      await this.#readSecrets({ name, spec: stopped.spec }).catch(ignoreFault);
    return this.savedLogs.read(name, query);
  }

  async restartContainer(name: string, container: string | undefined): Promise<void> {
    const engine = this.#parts.platform.workloads.containers;
    const restart = engine.restart(name, container);
    await (this.#replicas.get(name)?.expectRestart(restart) ?? restart);
  }

  /** Runs a command that may write to the service's volumes, so that no failed update undoes its work. */
  whileKeepingData<Item>(name: string, command: AsyncIterable<Item>): AsyncIterable<Item> {
    return this.#replicas.get(name)?.whileKeepingData(command) ?? command;
  }

  /** Returns each replica with the version that it runs, or else is to run. */
  running(): readonly { readonly assignment: Assignment; readonly status: ReplicaStatus }[] {
    return Array.from(this.#replicas.values(), (each) => ({
      assignment: each.started ?? each.assignment,
      status: each.status,
    }));
  }

  /** Throws unless this node may run a command from this version's definition. Returns the values of its secrets. */
  admitCommand(version: Assignment): Promise<Record<string, string>> {
    this.#admit(version);
    return this.#readSecrets(version);
  }

  assignments(): readonly Assignment[] {
    return [...this.#replicas.values()].map((replica) => replica.assignment);
  }

  isBlocked(name: string): boolean {
    return this.#replicas.get(name)?.status.isBlocked === true;
  }

  /**
   * Stops a replica's processes. The replica stays assigned and no failure is counted, so the scheduler does not move
   * it.
   */
  async stopInPlace(name: string): Promise<void> {
    const { services } = this.#parts.platform.workloads;
    if ((await services.inspect(name)) !== undefined)
      await this.#replicas.get(name)?.expectRestart(services.stop(name));
  }

  /** Stops the containers whose device was unplugged, and starts those whose device is back. */
  async followDevices(): Promise<void> {
    const { devices } = this.#parts;
    for (const [name, replica] of this.#replicas) {
      const present = replica.started ?? replica.assignment;
      if ([present, replica.assignment].every(({ spec }) => devicesOf(spec).length === 0)) continue;
      if ((await devices.changed(name)).length > 0) {
        await replica.expectRestart(this.#supervisor.releaseDevices(present));
      } else if (await devices.hasReturned(name)) {
        await replica.expectRestart(Promise.resolve());
      } else if (replica.status.state === 'healthy' && !devices.isRecorded(name)) {
        // The replica was adopted without a record of its devices.
        await devices.record(replica.assignment);
      }
    }
  }

  async close(): Promise<void> {
    await Promise.all([...this.#replicas.values()].map(({ loop }) => loop.ended));
    await this.savedLogs.close(this.report());
    await this.#supervisor.close();
  }

  #assign(replica: Replica, assigned: Assignment | undefined): void {
    const choice = this.#choices.get(replica);
    let next = assigned;
    if (assigned !== undefined && this.#isOwn(assigned))
      next = choice?.choose(assigned, replica.assignment, replica.status);
    else choice?.end();
    replica.assign(this.#labelRestarts.defer(replica, next));
  }

  #add({ fallback: saved, ...first }: SavedAssignment): void {
    if (this.#replicas.has(first.name)) return;
    const sync = (): void => void this.#parts.platform.health.loop('placing apps').run(() => this.sync());
    const choice = new VersionChoice(this.#parts, first.name, saved, sync);
    const { machine } = this.#parts.platform;
    const replica = new Replica(first, {
      supervisor: this.#supervisor,
      update: new Update(
        this.#parts,
        first.name,
        machine.use(PORT_HOLDS),
        machine.use(OUTSIDE_TRAFFIC),
        () => choice.placed(),
        (earlier, next) => this.#findChanged(earlier, next),
      ),
      signal: this.#parts.platform.signal,
      admit: (each) => this.#admit(each),
      readSecrets: (each) => this.#readSecrets(each),
      attachVolumes: async (each) => {
        const stop = this.#parts.diskStops.of(each.name);
        if (stop === undefined) return this.#parts.volumes.attach(each);
        this.#stoppedForDisk.add(each.name);
        throw new Error(`it was stopped, because ${stop.cause}`);
      },
      deviceObstacle: (each, running) => this.#deviceObstacle(each, running),
      postponementOf: ({ name, version }) => {
        const { platform, records } = this.#parts;
        return this.#holds.check(platform.members.self().aid, interruptionByUpdate(records, name, version));
      },
      unstartedOf: (each) => unstartedOf(this.#parts, each),
      assignmentOf: (version) => this.#assignmentOf(first.name, version),
      recordFinished: (each, containers) => this.#recordFinished(each, containers),
      resumedVersion: this.#resumable.get(first.name),
      lacksMemory: () => lacksMemory(this.#parts.platform),
      wasFrozenInLast: (ms) => this.#parts.platform.machine.use(FENCES).wasFrozenSince(first.name, sinceBoot() - ms),
      onFailing: (detail) => {
        const { node, redactor } = this.#parts.platform;
        node.record({
          code: 'SERVICE_FAILING',
          severity: 'warning',
          text: `service ${first.name} is failing: ${redactor.mask(detail)}`,
        });
      },
      onProgress: () => {
        if (this.#isOwn(replica.assignment)) sync();
        this.#tellLeader();
      },
      onStopped: (wasHealthy) => {
        this.#replicas.delete(first.name);
        if (wasHealthy) this.#resumable.set(first.name, replica.assignment.version);
        this.#parts.devices.forget(first.name);
        this.#parts.finishedJobs.onDeparture(replica.assignment);
        this.sync();
        this.#tellLeader();
      },
    });
    this.#resumable.delete(first.name);
    this.#replicas.set(first.name, replica);
    this.#choices.set(replica, choice);
  }

  async #recordFinished(version: Assignment, containers: readonly string[]): Promise<void> {
    const { finishedJobs, platform, volumes } = this.#parts;
    // A shutdown ends containers with 0 too.
    if (!finishedJobs.differs(version, containers) || (await this.#supervisor.isSystemStopping())) return;
    // A full disk is no failure of the replica. The next check tries again.
    await platform.health.loop('saving the finished jobs of apps').run(async () => {
      // A power cut must not leave the record without what the jobs have written.
      if (containers.length > 0) await volumes.sync(version.name);
      finishedJobs.record(version, containers);
    });
  }

  /** Compares the versions with their variables and secret values, as the start of a container does. */
  async #findChanged(version: string, next: Assignment): Promise<readonly string[]> {
    const fingerprintsOf = async (each: Assignment | undefined): Promise<ReadonlyMap<string, string>> =>
      each === undefined
        ? new Map()
        : containerFingerprints(withVariables(each).spec, resolverOf(await this.#readSecrets(each)));
    const before = await fingerprintsOf(this.#assignmentOf(next.name, version));
    const after = await fingerprintsOf(next);
    return [...new Set([...before.keys(), ...after.keys()])].filter((name) => before.get(name) !== after.get(name));
  }

  #assignmentOf(name: string, version: string): Assignment | undefined {
    const { platform, records } = this.#parts;
    const { versions, authors } = records.placementOf(name);
    const spec = versions[version];
    if (spec === undefined) return undefined;
    return { name, version, spec, author: authors[version], variables: variablesOn(platform.members.self(), spec) };
  }

  async #deviceObstacle({ name, spec }: Assignment, running: ProcessState | undefined): Promise<string | undefined> {
    const { devices, records } = this.#parts;
    const present = {
      containers: running?.containers ?? [],
      spec: records.placementOf(name).versions[running?.version ?? ''],
    };
    const device = obstructingDevice(spec, await devices.missing(spec), present);
    if (device === undefined) devices.awaited.delete(name);
    else devices.awaited.set(name, device);
    return device && absenceOf(device);
  }

  /**
   * Notifies the leader that a replica's state has changed. A leader that misses the call polls in its
   * next round.
   */
  #tellLeader(): void {
    const { members, rpc } = this.#parts.platform;
    const leader = members.online().find((node) => node.leader);
    if (leader !== undefined)
      rpc.call(leader.aid, 'services.progress', {}, { timeoutMs: LIMITS.responseMsMax }).catch(() => undefined);
  }

  /**
   * Throws unless this node may run the assignment. Any trusted member can write a placement, so the node checks it
   * again.
   */
  #admit({ name, version, spec, author }: Assignment): void {
    const { platform, records, permissions } = this.#parts;
    if (spec.sealed !== undefined) throw new Error("this node cannot decrypt the app's definition");
    const refusal = platform.workloads.refusal();
    if (refusal !== null) throw new Error(`this node runs no services: ${refusal}`);
    const count = records.placementOf(name).replicas.filter((replica) => replica.version === version).length;
    const why = isSelected(platform.members.self(), spec)
      ? permissions.refusal(name, spec, author, isGlobal(spec) ? 1 : count)
      : 'this node is not chosen for it';
    // A replica whose removal waits for a hold is still repaired.
    const isRunning = this.#replicas.get(name)?.started?.version === version;
    if (isGlobal(spec) && !isRunning && !matches(platform.members.self(), spec))
      throw new Error(`this node lacks ${spec.needs}`);
    if (why !== null) throw new Error(`this version may not run on this node: ${why}`);
  }

  async #readSecrets({ name, spec }: Pick<Assignment, 'name' | 'spec'>): Promise<Record<string, string>> {
    const values: Record<string, string> = {};
    for (const [variable, secret] of Object.entries(spec.secrets))
      values[variable] = await this.#secrets.read(secret, `service ${name}`, { allowStale: true });
    // A missing field must fail the start before the running version stops.
    for (const value of secretValuesOf(spec)) resolverOf(values)(value);
    return values;
  }

  #save(mesh: string | null, revision: number): void {
    const { health } = this.#parts.platform;
    health.loop("saving the list of this node's services").runUntilDone(() => {
      const assignments = Array.from(this.#replicas.values(), (replica): SavedAssignment => {
        const undone = this.#choices.get(replica)?.fallback;
        return { ...replica.assignment, ...(undone && { fallback: undone }) };
      });
      const unstarted = this.#isReady ? [] : this.#saved.assignments.filter((each) => !this.#isOwn(each));
      const next = { mesh, revision, assignments: [...assignments, ...unstarted] };
      if (isDeepStrictEqual(next.assignments, this.#saved.assignments)) return;
      if (next.assignments.length > 0) this.#file.writeJson(next);
      else this.#file.remove();
      this.#saved = next;
    });
  }
}
