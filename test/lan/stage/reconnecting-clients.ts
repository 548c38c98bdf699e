/** Clients of MQTT, DNS and HTTP that each make a new connection every second, and record what happens to it. */
import type { RunningCommand } from '../lab/command.ts';
import type { Host } from '../lab/host/host.ts';

const KINDS = ['mqtt', 'dns', 'http'];
/** A client has hung if its connection was accepted, and then neither answered nor closed for this long. */
const PATIENCE_MS = 20_000;

const PROGRAM = String.raw`
import { connect } from 'node:net';
import { Resolver } from 'node:dns/promises';
const address = process.argv[1];
const MQTT_CONNECT = Buffer.from([0x10, 12, 0, 4, ...Buffer.from('MQTT'), 4, 2, 0, 60, 0, 0]);
const exchange = (port, request, isRight) => new Promise((resolve) => {
  const socket = connect(port, address);
  const end = (result) => { socket.destroy(); resolve(result); };
  socket.setTimeout(${PATIENCE_MS}, () => end(socket.connecting ? 'failed' : 'hung'));
  socket.on('data', (data) => end(isRight(data) ? 'served' : 'failed'));
  socket.on('error', () => end('failed')).on('close', () => end('failed'));
  socket.write(request);
});
const clients = {
  mqtt: () => exchange(1883, MQTT_CONNECT, (data) => data[0] === 0x20 && data[3] === 0),
  http: () => exchange(80, 'GET /client HTTP/1.0\r\nHost: home.test\r\n\r\n', (data) => /^HTTP\S+ 200/.test(data)),
  dns() {
    const resolver = new Resolver({ timeout: 2000, tries: 1 });
    resolver.setServers([address]);
    return resolver.resolve4('printer.test').then(() => 'served', () => 'failed');
  },
};
setInterval(() => {
  const at = Date.now();
  for (const [kind, attempt] of Object.entries(clients)) {
    console.log(JSON.stringify({ kind, at, result: 'open' }));
    attempt().then((result) => console.log(JSON.stringify({ kind, at, result, endedAt: Date.now() })));
  }
}, 1000);
`;

interface Attempt {
  readonly kind: string;
  readonly at: number;
  readonly result: 'open' | 'served' | 'failed' | 'hung';
  readonly endedAt?: number;
}

export class ReconnectingClients {
  readonly #command: RunningCommand;

  constructor(host: Host, address: string) {
    const argv = [process.execPath, '--input-type=module', '--eval', PROGRAM, address];
    this.#command = host.startOnNetwork(argv, { timeoutMs: 3_600_000 });
  }

  /** Whether the last three attempts of each client, other than those of the last second, were served. */
  areServed(): boolean {
    return KINDS.every((kind) => {
      const last = this.#attempts()
        .filter((each) => each.kind === kind && each.at < Date.now() - 1_000)
        .slice(-3);
      return last.length === 3 && last.every(({ result }) => result === 'served');
    });
  }

  /** Describes the gaps between each client's answers since a time, once all attempts until now have ended. */
  async since(time: number): Promise<{ outages: string; hung: readonly Attempt[] }> {
    const until = Date.now();
    const attempts = (): Attempt[] => this.#attempts().filter(({ at }) => at >= time - 2_000 && at <= until);
    while (attempts().some(({ result }) => result === 'open')) await new Promise((resolve) => setTimeout(resolve, 500));
    const outages = KINDS.map((kind) => {
      const served = attempts().filter((each) => each.kind === kind && each.result === 'served');
      const times = served.map(({ endedAt = 0 }) => endedAt).sort((a, b) => a - b);
      const gaps = times
        .slice(1)
        .map((each, index) => each - times[index]!)
        .filter((ms) => ms > 1_900);
      return `${kind} ${gaps.map((ms) => `${(ms / 1_000).toFixed(1)} s`).join(' + ') || 'none'}`;
    });
    return { outages: outages.join(', '), hung: attempts().filter(({ result }) => result === 'hung') };
  }

  async stop(): Promise<void> {
    this.#command.child.kill();
    await this.#command.ended;
  }

  /** The latest state of each attempt, the oldest attempt first. */
  #attempts(): Attempt[] {
    const lines: Attempt[] = this.#command
      .stdout()
      .split('\n')
      .slice(0, -1)
      .map((line) => JSON.parse(line));
    return [...new Map(lines.map((each) => [`${each.kind} ${each.at}`, each])).values()];
  }
}
