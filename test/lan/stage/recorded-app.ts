/** An app that appends numbers to its volume, and a client that records each one that it acknowledges. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Host } from '../lab/host/host.ts';
import { waitFor } from '../lab/wait-for.ts';
import { tinyImage } from './container-image.ts';

const COMPOSE = `services:
  web:
    image: localhost/tiny:1
    init: true
    restart: unless-stopped
    ports: ['8081:8080']
    volumes: [data:/data, ./site:/www:ro]
volumes:
  data:
`;
const SCRIPT = `#!/bin/sh
printf 'Content-Type: text/plain\\r\\n\\r\\n'
[ -n "$QUERY_STRING" ] || exec cat /data/notes
printf '\\n%s' "$QUERY_STRING" >>/data/notes && sync /data/notes && echo saved
`;
/** Prints the number, the time and the response of each write. */
const CLIENT = `for ((n = 1; ; n++)); do
  for address; do response=$(curl -s -m 5 --connect-timeout 0.5 "http://$address:8081/cgi-bin/notes?$n") && break; done
  echo "$n $EPOCHREALTIME $response" >>/root/writes
  sleep 0.25
done`;

export interface Write {
  readonly number: string;
  readonly atMs: number;
  readonly isSaved: boolean;
}

export const shellOn = async (host: Host, script: string, stdin?: string | Buffer): Promise<string> =>
  (await host.check(['bash', '-eo', 'pipefail', '-c', script], { timeoutMs: 600_000, ...(stdin && { stdin }) })).trim();

export class RecordedApp {
  readonly #client: Host;
  readonly #nodes: readonly Host[];

  constructor(client: Host, nodes: readonly Host[]) {
    this.#client = client;
    this.#nodes = nodes;
  }

  async start(founder: Host, name = 'notes', compose = COMPOSE): Promise<void> {
    const image = await tinyImage({ name: 'localhost/tiny:1', text: 'tiny', applets: ['sync'] });
    await shellOn(founder, 'robonet image push -', image);
    await shellOn(founder, 'install -D <(cat) /root/notes/site/cgi-bin/notes', SCRIPT);
    await shellOn(founder, `cd /root/notes; cat >compose.yaml; robonet app up --name ${name} --yes`, compose);
    const addresses = this.#nodes.map(({ address }) => address).join(' ');
    await shellOn(
      this.#client,
      `cd /root; touch writes; cat >client; systemd-run bash /root/client ${addresses}`,
      CLIENT,
    );
    await this.untilServing();
  }

  async writes(): Promise<readonly Write[]> {
    const lines = (await shellOn(this.#client, 'cat /root/writes')).split('\n').map((line) => line.split(' '));
    return lines.map(([number = '', at, response]) => ({
      number,
      atMs: Number(at) * 1_000,
      isSaved: response === 'saved',
    }));
  }

  async untilServing(): Promise<void> {
    const since = Date.now();
    await sleep(300);
    await waitFor('the app saves a write', { withinMs: 120_000, everyMs: 500 }, async () =>
      (await this.writes()).some(({ isSaved, atMs }) => isSaved && atMs > since),
    );
  }

  /** The acknowledged writes that the app lacks, once it serves. */
  async lost(): Promise<readonly Write[]> {
    await this.untilServing();
    const saved = (await this.writes()).filter(({ isSaved }) => isSaved);
    const reads = this.#nodes.map(({ address }) => `curl -fs -m 5 http://${address}:8081/cgi-bin/notes`);
    const stored = new Set((await shellOn(this.#client, reads.join(' || '))).split('\n'));
    return saved.filter(({ number }) => !stored.has(number));
  }

  /** The longest time between two acknowledged writes that ended after `sinceMs`. */
  async longestPauseMs(sinceMs: number): Promise<number> {
    const times = (await this.writes()).filter(({ isSaved }) => isSaved).map(({ atMs }) => atMs);
    return Math.max(...times.map((at, index) => (at > sinceMs ? at - (times[index - 1] ?? at) : 0)));
  }
}
