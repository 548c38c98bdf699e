/** The mesh on which the examples run, and the owner's means of preparing it. */
import { sign } from '#agent/features/cluster/approvals/public/signing.ts';
import { CONTAINERS_SKILL } from '#agent/platform/workloads/containers.ts';
import { formatPublicKey, operatorSigner } from '#mesh/driver/operator-key.ts';
import type { EventRecord } from '#mesh/node/state/views.ts';
import type { SimMachine } from '../sim/agents/machine.ts';
import { SHARED_FOLDER } from '../sim/agents/os/files.ts';
import { sleep } from '../sim/agents/os/time.ts';
import { Owner } from '../sim/agents/owner.ts';
import type { World } from '../sim/agents/world.ts';
import { attempt, type Caller, connections, newSigner, type Operator, platformOf } from './callers.ts';
import { APPS, type AppName } from './example.ts';
import type { Method } from './methods.ts';
import type { Secret } from './model.ts';
import { replaceLauncher } from './stand-ins.ts';

/** The scheduled backup, on a. */
export const BACKUP = '/srv/backup';
/** In each app's volume `data`, the file with its planted data. */
export const PLANTED_FILE = 'planted';

/** On a, readable by all. */
export const PUBLIC_FILE = '/etc/motd';

export class Scene {
  readonly world: World;
  readonly voters: number;
  /** Who must not learn which text, by its name. */
  readonly secrets = new Map<string, Secret>();
  /** The texts that must not be lost, by name. */
  readonly data = new Map<string, string>();
  /** How often something has happened that leaves no other trace. */
  readonly counts = new Map<string, string>();
  /** Of all nodes. */
  readonly events: EventRecord[] = [];
  /** The number of changes that the test itself has asked for. */
  runs = 0;
  owner!: Operator;
  platform;
  readonly workers = new Set<object>();
  readonly #methods: readonly Method[];
  #names = 0;
  #services;

  constructor(world: World, voters: number, methods: readonly Method[]) {
    this.#methods = methods;
    this.world = world;
    this.voters = voters;
  }

  machine(name: string): SimMachine {
    return this.world.machines.find((machine) => machine.name === name)!;
  }

  /** The view of a, which stays in the mesh. */
  status() {
    const { agent, agentProcess } = this.machine('a');
    return agentProcess!.run(() => agent!.node.status());
  }

  aid(name: string): string {
    return this.status().nodes.find((node) => node.name === name)!.aid;
  }

  count(fact: string): void {
    this.counts.set(fact, String(Number(this.counts.get(fact) ?? 0) + 1));
  }

  leader(): string {
    return this.status().nodes.find(({ leader }) => leader)!.name;
  }

  /** As images name it. */
  get architecture(): string {
    return this.status().self.capabilities.arch.replace('x64', 'amd64');
  }

  /** The input that reverts what `change` does through a. */
  async changesOfA(change: () => Promise<unknown>) {
    const since = await this.machine('a').inAgent(() => Date.now());
    await change();
    return { node: this.aid('a'), since };
  }

  /** The work that is under way: a deployment, a backup or a restore. */
  isBusy(): Promise<string | undefined> {
    return this.machine('a').inAgent(async () => {
      this.#services ??= platformOf(this.machine('a'), 'services');
      const { api, store } = this.#services;
      for (const name of APPS) {
        const { phase } = (await api.call('services.deployment', { name })) ?? {};
        if (phase !== undefined && !/done|failed/.test(phase)) return `${name} is ${phase}`;
      }
      const stopped = APPS.find(
        (app) =>
          this.holder(app) === undefined && store.local.get(`trusted/definitions/${app}`)?.value.spec.replicas > 0,
      );
      if (stopped !== undefined) return `${stopped} does not run`;
      if (this.workers.size > 0) return 'a worker runs';
      return undefined;
    });
  }

  /** A name that no earlier call has used. */
  fresh(prefix: string): string {
    this.#names += 1;
    return `${prefix}${this.#names}`;
  }

  /** The owner's terminal on a node: its socket, with an admin's key. */
  ownerAt(node: string): Caller {
    const machine = this.machine(node);
    const connect = connections.socket(machine, this.owner);
    return { title: 'the owner', name: this.owner.name, standing: 'admin', machine, connect };
  }

  /** A call of the owner's, which must succeed. Its requests are signed. */
  async run(name: string, input: object = {}, body?: readonly unknown[], node = 'a') {
    const output = await this.call(this.ownerAt(node), name, input, body);
    await this.answerRequests('confirm');
    return output;
  }

  /** A call without a key on b's socket, which must succeed. */
  runAsMember(name: string, input: object = {}, body?: readonly unknown[]) {
    const machine = this.machine('b');
    return this.call({ machine, connect: connections.socket(machine) }, name, input, body);
  }

  async call(caller: Pick<Caller, 'machine' | 'connect'>, name: string, input: object, body?: readonly unknown[]) {
    const method = this.#methods.find((each) => each.section === 'api' && each.name === name)!;
    if (!method.isRead) this.runs += 1;
    const { output, error } = await attempt(caller, { method, input, body });
    if (error !== undefined) throw new Error(`${name}: ${error.message}`);
    return output;
  }

  /** Runs in a node's agent, with a feature's platform. */
  inside<Value>(node: string, feature: string, work: (platform) => Value): Promise<Awaited<Value>> {
    const machine = this.machine(node);
    return machine.inAgent(() => work(platformOf(machine, feature)));
  }

  request(id: string) {
    const { agent, agentProcess } = this.machine('a');
    return agentProcess!.run(() => agent!.node.highRiskRequest(id));
  }

  openRequests() {
    return this.status().approvals.filter(({ phase }) => phase === 'open');
  }

  /** The owner signs each open request. */
  async answerRequests(action: 'confirm' | 'cancel', except = new Set<string>()): Promise<void> {
    const requests = this.openRequests().filter(({ id }) => !except.has(id));
    const admin = { name: this.owner.name, unlock: async () => this.owner.signer };
    const isOpen = (id: string): boolean => this.openRequests().some((request) => request.id === id);
    for (const { id } of requests) {
      await this.inside('a', 'approvals', ({ api }) =>
        sign({ ...api, remote: async () => undefined }, admin, action, id, () => true),
      ).catch((error) => (isOpen(id) ? Promise.reject(error) : undefined));
      await this.until(() => this.status().approvals.every((request) => request.id !== id), 10_000);
    }
    if (requests.length > 0) await sleep(20);
  }

  until(holds: () => unknown, withinMs = 60_000): Promise<boolean> {
    return this.world.until(holds, withinMs, 50);
  }

  async addOperator(name: string, role: string): Promise<Operator & { key: string }> {
    const signer = newSigner();
    const key = formatPublicKey(signer.publicKey);
    await this.run('approvals.add-operator', { name, role, key });
    return { name, role, signer, key };
  }

  /** It is on, and belongs to no mesh. */
  async addMachine(): Promise<SimMachine> {
    const machine = await this.world.addMachine();
    machine.agent!.node.onEvent((event) => this.events.push(event));
    machine.onProgramStart = ({ context: { service } }) => this.count(`starts of ${service}`);
    replaceLauncher(this);
    return machine;
  }

  async addMember(): Promise<SimMachine> {
    const machine = await this.addMachine();
    await new Owner(this.world).join(machine);
    await this.untilSeen(machine, ({ capabilities }) => capabilities?.skills.includes(CONTAINERS_SKILL));
    return machine;
  }

  async switchOff(machine: SimMachine): Promise<void> {
    machine.powerCut();
    await this.untilSeen(machine, ({ liveness }) => liveness === 'down');
  }

  /** Until a, b and c see the machine so. */
  untilSeen({ name }: SimMachine, holds: (view) => unknown): Promise<boolean> {
    const sees = ({ agent, agentProcess }: SimMachine): boolean =>
      agentProcess!.run(() => agent!.node.status().nodes.some((view) => view.name === name && holds(view)));
    return this.world.until(() => this.world.machines.slice(0, 3).every(sees), 20_000);
  }

  async loadOwner(): Promise<void> {
    const [{ name }] = await this.machine('a').api('approvals.operators');
    this.owner = { name, role: 'admin', signer: await operatorSigner({ HOME: SHARED_FOLDER }) };
  }

  /** The node that runs an app. */
  holder(app: string): string | undefined {
    return this.world.machines.find((machine) => machine.programs(app).length > 0)?.name;
  }

  /** The other of the two nodes that may run the apps. */
  standby(app: AppName): string {
    return this.holder(app) === 'a' ? 'c' : 'a';
  }

  /** The files of an app's volume, while it runs. */
  files(app: string) {
    return this.machine(this.holder(app)!)?.programs(app)[0].context.volumes.get('/data');
  }

  /** The app writes data that exists nowhere else. */
  async plant(app: string, name = `the data of ${app}`): Promise<void> {
    const text = `${this.fresh(`planted-in-${app}-`)}.`;
    await this.machine(this.holder(app)!).inAgent(() => this.files(app).write(PLANTED_FILE, text));
    this.data.set(name, text);
  }

  /** The replicated record of an app's volumes. */
  volumeRecord(app: string) {
    return this.inside('a', 'volumes', ({ store }) => store.get(`trusted/sets/${app}`));
  }

  async newSnapshot(app: string): Promise<string> {
    return this.inside('a', 'volumes', ({ rpc }) => rpc.call(this.holder(app), 'volumes.snapshot', { service: app }));
  }
}
