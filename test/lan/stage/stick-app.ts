/** An app that is built from its source and uses a USB stick, on the hosts `a` and `b`. `laptop` operates them. */
import { stickPath } from '#test/kit/usb-stick.ts';
import type { Lab } from '../lab/lab.ts';
import { waitFor } from '../lab/wait-for.ts';
import { tinyImage } from './container-image.ts';
import { laptopPrograms } from './programs.ts';

const STICK = stickPath('1');
const FILES = {
  'compose.yaml': `services:
  hub:
    build: {context: ., args: {GREETING: hello}}
    restart: always
    ports: ['8080:8080']
    devices: ['${STICK}:/dev/zigbee']
    volumes: ['data:/www/data']
volumes: {data: {}}
`,
  Dockerfile: `ARG TAG=1
FROM tiny:\${TAG}
ARG GREETING
RUN head -c 4000000 /dev/urandom >/library && \\
    echo "$GREETING from the build"
HEALTHCHECK --interval=2s CMD head -c 1 /dev/zigbee
COPY . /www/
`,
  '.dockerignore': '*\n!*.html\n',
  'index.html': 'one\n',
};

export class StickApp {
  readonly #lab: Lab;

  constructor(lab: Lab) {
    this.#lab = lab;
  }

  /** Leaves the stick in `a`, and the app undeployed. */
  async setUp(): Promise<void> {
    await this.#lab.addHost({ name: 'laptop', ownsKey: true, programs: laptopPrograms() });
    const hosts = await Promise.all(['a', 'b'].map((name) => this.#lab.addHost({ name, kind: 'full' })));
    await this.plug('a', 0);
    await this.sh(
      `provision --found home ${hosts.map(({ address }) => `admin@${address}`).join(' ')} --accept-new --yes`,
    );
    const base = await tinyImage({ name: 'localhost/tiny:1', text: 'base', padding: Buffer.alloc(1) });
    await this.sh('mkdir zigbee; robonet image push -', 'laptop', base);
    for (const [name, text] of Object.entries(FILES)) await this.sh(`cat >zigbee/${name}`, 'laptop', text);
  }

  /** A lab host has no USB, so the stick is /dev/zero under the names that udev would give it. */
  plug(host: string, number: number): Promise<string> {
    return this.sh(
      `mknod /dev/ttyUSB${number} c 1 5; mkdir -p /dev/serial/by-id; ln -s ../../ttyUSB${number} ${STICK}`,
      host,
    );
  }

  unplug(host: string): Promise<string> {
    return this.sh('rm -r /dev/ttyUSB* /dev/serial', host);
  }

  /** Returns the milliseconds until the app serves, on the other host, what it wrote just before. */
  async moveStick(from: string, to: string): Promise<number> {
    const record = String(Date.now());
    await this.sh(`robonet app exec zigbee -- sh -c 'echo ${record} >/www/data/last'`);
    await this.unplug(from);
    await this.plug(to, 3);
    const movedAt = Date.now();
    await this.eventually(
      `test -e /run/robonet/containers/zigbee/hub.pid; curl -fsm 2 127.0.0.1:8080/data/last | grep ${record}`,
      to,
    );
    return Date.now() - movedAt;
  }

  /** Deploys a changed source file, and returns what each host then fetched, such as "1 of 5 layers, 3 KiB". */
  async changeSource(text: string): Promise<readonly string[]> {
    const loads = "journalctl -u robonet -o cat | grep -oP 'loading localhost/zigbee-hub\\S+ \\K[\\w ,.]+'";
    const before = await this.eventually(`${loads} | wc -l`, 'b');
    await this.sh(`echo ${text} >zigbee/index.html; robonet app up zigbee --yes`);
    return Promise.all(
      ['a', 'b'].map((host) => this.eventually(`${loads} | tail -n +${Number(before) + 1} | grep .`, host)),
    );
  }

  async sh(script: string, name = 'laptop', stdin: string | Uint8Array = ''): Promise<string> {
    const host = this.#lab.hosts.find((each) => each.name === name);
    const argv = ['env', '-C', '/srv', 'bash', '-eo', 'pipefail', '-c', script];
    return (await host?.check(argv, { timeoutMs: 400_000, stdin }))?.trim() ?? '';
  }

  async eventually(script: string, host?: string): Promise<string> {
    return (await waitFor(script, { withinMs: 120_000, everyMs: 500 }, () => this.sh(script, host))).value;
  }
}
