/** Clients that write to every app, and the checks of what they find there. */
import type { LostWrites } from '#agent/features/deploy/volumes/public/records.ts';
import { type App, HEAD_FILE, type Write, writesMissingFrom } from './app.ts';
import type { FaultLog } from './fault-log.ts';
import type { History } from './history.ts';
import type { SimMachine } from './machine.ts';
import { now, wallNow } from './os/time.ts';
import { type AppProgram, SPOILT_FILE } from './program.ts';

/** A snapshot's name has its time in whole seconds. */
const SLACK_MS = 1_000;
const FIRST_COPY_MS = 10_000;
/** Linux writes back what an app has not synced after this time. */
const WRITEBACK_MS = 30_000;

interface Surroundings {
  readonly machines: readonly SimMachine[];
  readonly history: History;
  readonly faults: FaultLog;
}

export class DataCheck {
  /** A cut-off node may serve older data when its device returns. It knows of no loss, so the scenario checks at its end. */
  isLossStatedLater = false;
  readonly #world: Surroundings;

  constructor(world: Surroundings) {
    this.#world = world;
  }

  onStart(app: App, machine: SimMachine, program: AppProgram): void {
    const { container, environment } = program.context;
    app.starts.push(program);
    this.#world.history.detail(`${app.name}/${container} starts on ${machine.name} ${environment['RELEASE'] ?? ''}`);
    this.#checkWriters(app, machine);
    if (container === 'db' && ![app.password, app.nextPassword ?? app.password].includes(environment['PASSWORD']))
      this.#world.history.fail('password', `${app.name} starts on ${machine.name} without its password`);
  }

  /** A client sits beside every machine, so an app that is cut off still gets writes. */
  visit(app: App): void {
    for (const machine of this.#world.machines) {
      const programs = machine.programs(app.name);
      if (programs.length > 0) this.#checkWriters(app, machine);
      const web = programs.length === 2 ? machine.workloads.reach(app.port) : undefined;
      if (web?.isHealthy() === true && machine.disk.isWritable()) this.#request(app, machine, web, programs);
    }
  }

  /**
   * Every lost write must be within a loss that `volume list` states on that machine. Only the owner may give up a write
   * that a power cut would have spared.
   */
  async checkStated(app: App, machine: SimMachine, lost: readonly Write[]): Promise<void> {
    const [view] = (await machine.api('volumes.list', { volume: app.name }).catch(() => undefined)) ?? [];
    if (view === undefined) return;
    const losses: LostWrites[] = [...view.earlierLosses, view.loss].filter(Boolean);
    const covers = ({ since, maxMs, until = since + maxMs }: LostWrites, { wall }: Write): boolean =>
      this.#world.faults.hasClockJumped || (wall >= since - SLACK_MS && wall <= (until ?? Infinity) + SLACK_MS);
    const isChosen = (write: Write): boolean =>
      app.extras.includes('failover: always') || losses.some((loss) => loss.isAccepted && covers(loss, write));
    const durable = lost.filter((write) => write.durability !== undefined && !write.isRecovered && !isChosen(write));
    if (durable.length > 0)
      this.#world.history.fail('saved-stays-saved', `${app.name} lost ${describe(durable)}: ${durable[0]!.durability}`);
    const unstated = lost.filter((write) => !losses.some((loss) => covers(loss, write)));
    if (unstated.length === 0) return;
    const stated = losses.map(({ since, maxMs }) => `${maxMs} ms from ${(since - wallNow() + now()) / 1_000} s`);
    this.#world.history.fail(
      'loss-is-stated',
      `${app.name} lost ${describe(unstated)}; stated: ${stated.join(', ') || 'nothing'}`,
    );
  }

  #checkWriters(app: App, machine: SimMachine): void {
    const other = this.#world.machines.find((each) => each !== machine && each.programs(app.name).length > 0);
    if (other !== undefined)
      this.#world.history.fail('one-writer', `${app.name} runs on ${machine.name} and ${other.name}`);
  }

  #request(app: App, machine: SimMachine, web: AppProgram, programs: readonly AppProgram[]): void {
    const { history } = this.#world;
    const volumes = programs.map(({ context }) => context.volumes.get('/data')!);
    const [first, second] = volumes.map((volume) => volume.read(HEAD_FILE));
    const subject = `${app.name} on ${machine.name}`;
    if (first !== second) return history.fail('one-time', `${subject} has volumes at writes ${first} and ${second}`);
    if (volumes.some((volume) => volume.read(SPOILT_FILE) !== undefined))
      return history.fail('update-is-undone', `${subject} serves data that a failed update has spoilt`);
    if (app.holder !== machine || now() - app.servedAt > 1_000) history.note(`${subject} serves`);
    this.#compare(app, machine, app.writes[Number(first)]);
    app.holder = machine;
    app.servedAt = now();
    app.release = Number(web.context.environment['RELEASE']);
    if (app.release < app.confirmedRelease)
      history.fail(
        'update-stays',
        `${subject} serves release ${app.release} after ${app.confirmedRelease} was healthy`,
      );
    if (now() - (app.writes.at(-1)?.at ?? -Infinity) < app.intervalMs) return;
    const id = app.writes.length;
    for (const volume of volumes) volume.write(HEAD_FILE, String(id));
    app.head = { id, parent: app.head, at: now(), machine, wall: wallNow() + machine.wallOffsetMs };
    app.writes.push(app.head);
    if (app.syncIntervalMs < Infinity && now() - app.lastSyncAt >= app.syncIntervalMs)
      this.#sync(app, machine, app.head);
  }

  #sync(app: App, machine: SimMachine, newest: Write): void {
    app.lastSyncAt = now();
    machine.workloads.gates.sync(app.name, () => {
      app.syncs.push({ at: newest.at, tookMs: now() - newest.at });
      for (let write: Write | undefined = newest; write && write.durability !== 'synced'; write = write.parent)
        write.durability = 'synced';
      // A sync that returns after a failover confirms a write that is already lost.
      if (app.lost.includes(newest)) void this.checkStated(app, app.holder!, [newest]);
    });
  }

  #compare(app: App, machine: SimMachine, found: Write | undefined): void {
    const { history, faults } = this.#world;
    const lost = writesMissingFrom(app.head, found);
    const foundAt = found?.at ?? -Infinity;
    const rewind = [...app.rewinds].findLast(({ notBefore, notAfter }) => notBefore <= foundAt && foundAt <= notAfter);
    // After a failover, the rewind may be still to come.
    const mayBeFailover = lost.length > 0 && machine !== app.holder && faults.explainsLoss(app.servedAt, app.holder!);
    if (rewind !== undefined && found !== app.head && !mayBeFailover) app.rewinds.delete(rewind);
    // Data that has not changed since is the same after a rewind, and can get a write before the command ends.
    if (rewind !== undefined && now() - app.servedAt > 1_000) rewind.isMet = true;
    if (found !== app.head) markRecovered(app, found);
    app.head = found;
    for (const confirmed of [...app.rewinds].filter(({ isConfirmed }) => isConfirmed)) {
      app.rewinds.delete(confirmed);
      if (rewind === undefined && confirmed.isMet !== true && !faults.explains(confirmed.askedAt))
        history.fail('restore-restores', `${app.name} has the data of ${foundAt / 1_000} s after a restore`);
    }
    if (lost.length === 0) return;
    history.note(`${app.name} lacks ${describe(lost)}${rewind === undefined ? '' : ', as the owner asked'}`);
    if (rewind !== undefined) return;
    if (this.isLossStatedLater) return;
    app.lost.push(...lost);
    for (const write of lost) write.isRecovered = false;
    for (const write of lost) if (app.servedAt - write.at > WRITEBACK_MS) write.durability ??= 'older than 30 s';
    // A fault in an app's first moments can lose all its writes.
    if (found === undefined && !faults.wasActiveBy(lost.at(-1)!.at + FIRST_COPY_MS))
      history.fail('never-empty', `${app.name} starts empty`);
    if (!faults.explainsLoss(app.servedAt, app.holder!))
      history.fail('loss-needs-fault', `${app.name} lost ${describe(lost)}, although its holder had no fault`);
    void this.checkStated(app, machine, lost);
  }
}

/** A restore of a snapshot that was set aside brings lost writes back. Later syncs then cover them too. */
function markRecovered({ lost }: App, head: Write | undefined): void {
  for (let write = head; write !== undefined; write = write.parent)
    if (write.durability === undefined && lost.includes(write)) write.isRecovered = true;
}

function describe(writes: readonly Write[]): string {
  const times = writes.map(({ at }) => at / 1_000);
  return `${writes.length} writes on ${writes[0]!.machine.name} (${Math.min(...times)} to ${Math.max(...times)} s)`;
}
