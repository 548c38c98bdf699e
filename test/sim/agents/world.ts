/** One run: the machines, their LAN, the apps, and the command line with which the owner acts on them. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { SOCKET_PATH } from '#agent/api/client.ts';
import { createRng, type Rng } from '#core/random/random.ts';
import { type Printed, runRobonet } from '#test/kit/command-line.ts';
import { App } from './app.ts';
import { DataCheck } from './data-check.ts';
import { FaultLog } from './fault-log.ts';
import { History } from './history.ts';
import { SimMachine } from './machine.ts';
import { SHARED_FOLDER } from './os/files.ts';
import { Network } from './os/network.ts';
import { Process } from './os/processes.ts';
import { now, skip, sleep } from './os/time.ts';
import { flawIn, sentencesIn } from './wording-check.ts';

const VISIT_MS = 250;
const IDLE_LOOK_MS = 7;
/** The owner then presses Ctrl-C, and closes the terminal if that does not help. */
const PATIENCE_MS = 150_000;
const KILLED: Printed = { code: 137, out: '', err: 'killed' };

/** Throws, or fails a check. */
export type Scenario = (world: World) => Promise<void>;

export class World {
  readonly rng: Rng;
  readonly history: History;
  /** Runs the script and the clients, on a phone that no fault affects. */
  readonly main: Process;
  readonly network: Network;
  /** Also those that are gone. */
  readonly machines: SimMachine[] = [];
  readonly apps: App[] = [];
  readonly faults = new FaultLog();
  /** The codes of the problems whose first remedy the owner has followed. */
  readonly followedCodes = new Set<string>();
  readonly data = new DataCheck(this);
  /** Asked for each new machine. On a card, a busy app is copied less often. */
  hasCard = (): boolean => false;
  /** When the last command that changes something ended. Infinity while one runs. */
  ownerActiveAt = 0;
  /** How long the owner waits for a command. */
  patienceMs = PATIENCE_MS;
  readonly #folder: string;

  constructor(seed: number, folder: string, isVerbose: boolean) {
    const phone = {
      name: 'phone',
      address: '10.77.0.10',
      root: join(folder, 'phone'),
      isOn: true,
      bootedAt: 0,
      wallOffsetMs: 0,
    };
    this.#folder = folder;
    this.rng = createRng(`agents/${seed}`);
    this.history = new History(isVerbose);
    this.main = new Process(phone, this.rng.fork('main'), 0);
    this.network = new Network(this.main);
    this.network.hosts.push(phone);
    Network.current = this.network;
    mkdirSync(join(folder, SHARED_FOLDER), { recursive: true });
  }

  get members(): SimMachine[] {
    return this.machines.filter(({ isGone }) => !isGone);
  }

  /** It is on, and belongs to no mesh. */
  async addMachine(): Promise<SimMachine> {
    const machine = new SimMachine(this.machines.length, this.#folder, this.rng, this.history);
    if (!this.hasCard()) machine.bootFromSsd();
    machine.onProgramStart = (program) => {
      const app = this.apps.find(({ name }) => name === program.context.service);
      if (app !== undefined) this.data.onStart(app, machine, program);
    };
    this.machines.push(machine);
    this.network.hosts.push(machine);
    machine.powerOn();
    await this.until(() => machine.agent !== undefined);
    return machine;
  }

  /** It is not deployed yet. */
  addApp(): App {
    const app = new App(this.apps.length);
    this.apps.push(app);
    setInterval(() => this.data.visit(app), VISIT_MS);
    return app;
  }

  /** Whether a client can write to it now. */
  serves(app: App): boolean {
    return now() - app.servedAt <= VISIT_MS;
  }

  /** A member at which the owner can log in. */
  terminal(except?: SimMachine): SimMachine | undefined {
    const isReachable = (each: SimMachine): boolean =>
      this.network.reaches(this.main.host, each) && this.network.reaches(each, this.main.host);
    return this.members.find((each) => each !== except && each.agent !== undefined && isReachable(each));
  }

  /** Runs the real command line on a machine, with the admin's key. */
  async robonet(line: string | readonly string[], machine = this.terminal(), kill?: AbortSignal): Promise<Printed> {
    if (machine?.isOn !== true) return KILLED;
    const words = typeof line === 'string' ? line.split(' ') : line;
    const title = `${machine.name}$ robonet ${words.join(' ')}`;
    const isQuery = words[0] === 'status' || words.includes('--json');
    this.history[isQuery ? 'detail' : 'note'](title);
    if (words.includes('rollback')) for (const app of this.apps) if (words.includes(app.name)) app.confirmedRelease = 0;
    if (!isQuery) this.ownerActiveAt = Infinity;
    const process = machine.spawn();
    const killed = new Promise<Printed>((resolve) => process.resources.add(() => resolve(KILLED)));
    kill?.addEventListener('abort', () => process.kill());
    const printed = await process.run(() => {
      const ended = runRobonet(SOCKET_PATH, words, AbortSignal.timeout(this.patienceMs), { HOME: SHARED_FOLDER });
      return Promise.race([killed, ended, sleep(this.patienceMs + 5_000).then(() => KILLED)]);
    });
    process.kill();
    if (!isQuery) this.ownerActiveAt = now();
    const cause = /^robonet: .*/m.exec(printed.err)?.[0] ?? printed.err.trim().split('\n').at(-1);
    if (printed.code !== 0 && !isQuery) this.history.note(`${title}: exit ${printed.code}: ${cause}`);
    this.history.detail(`${title}: exit ${printed.code}\n${printed.out}${printed.err}`);
    if (words[0] === 'status' || words.includes('--dry-run'))
      this.checkWording(words.includes('--json') ? sentencesIn(printed.out) : printed.out);
    this.checkWording(printed.err);
    return printed;
  }

  /** Fails if a plan, a problem or an error shows internals or garbled grammar. */
  checkWording(text: string): void {
    const flaw = flawIn(text);
    if (flaw !== undefined) this.history.fail('plain-words', flaw);
  }

  /** Returns the output, and throws unless the command succeeds. */
  async must(line: string | readonly string[], machine?: SimMachine): Promise<string> {
    const { code, out, err } = await this.robonet(line, machine);
    if (code !== 0) throw new Error(`robonet ${line}: exit ${code}\n${out}${err}`);
    return out;
  }

  /** False if it does not hold in time. */
  async until(holds: () => unknown, withinMs = 120_000, everyMs = VISIT_MS): Promise<boolean> {
    for (const end = now() + withinMs; now() <= end; await sleep(everyMs)) if (await holds()) return true;
    return false;
  }

  /** Skips time from the next idle moment on. Throws if there is none. */
  async skip(spanMs: number): Promise<void> {
    const isIdle = (): boolean => this.network.isIdle && this.machines.every((machine) => machine.isIdle);
    if (!(await this.until(isIdle, PATIENCE_MS, IDLE_LOOK_MS))) throw new Error('the machines are never idle');
    this.history.detail(`skipping ${spanMs / 1_000} s`);
    skip(spanMs);
  }

  close(): void {
    for (const machine of this.machines) machine.powerCut();
    this.main.kill();
  }
}
