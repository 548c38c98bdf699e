/** A mesh of three members with one forwarded port, and remote devices with one app each. */
import { stringify } from 'yaml';
import { sh } from '#bench/household/household.ts';
import { MINUTE } from '#core/time/time.ts';
import type { Host } from '#test/lan/lab/host/host.ts';
import type { HostKind } from '#test/lan/lab/host/power.ts';
import type { Lab } from '#test/lan/lab/lab.ts';
import type { Site } from '#test/lan/lab/sites.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { tinyImage } from '#test/lan/stage/container-image.ts';
import { laptopPrograms } from '#test/lan/stage/programs.ts';

export const TRANSFER_MS_MAX = 20 * MINUTE;
const PORT = 8_080;

export interface Home {
  readonly laptop: Host;
  readonly members: readonly Host[];
  readonly devices: readonly Device[];
}

/** Pushes a container image that serves its own version as its web page. */
export async function pushVersion(laptop: Host, version: string, padding?: Buffer): Promise<void> {
  const image = { name: `localhost/meter:${version}`, text: version, padding: padding ?? Buffer.alloc(0) };
  await sh(laptop, 'robonet image push -', await tinyImage(image));
}

export class Device {
  readonly host: Host;
  readonly site: Site;
  readonly #laptop: Host;

  constructor(host: Host, site: Site, laptop: Host) {
    this.host = host;
    this.site = site;
    this.#laptop = laptop;
  }

  /** Deploys this version of the app to the remote device. Resolves when `app up` has reported success. */
  async deploy(version: string): Promise<void> {
    const { name } = this.host;
    const meter = {
      image: `localhost/meter:${version}`,
      restart: 'always',
      ports: [`${PORT}:8080`],
      volumes: ['data:/data'],
      deploy: { mode: 'global' },
    };
    const folder = `/root/meter-${name}`;
    await this.#laptop.writeFile(`${folder}/compose.yaml`, stringify({ services: { meter }, volumes: { data: {} } }));
    await this.#laptop.check(['robonet', 'app', 'up', folder, '--on', name, '--yes'], { timeoutMs: TRANSFER_MS_MAX });
  }

  async untilServes(version: string): Promise<void> {
    const request = ['busybox', 'wget', '-Y', 'off', '-qO-', `http://${this.host.address}:${PORT}/`];
    await waitFor(`${this.host.name} serves ${version}`, { withinMs: TRANSFER_MS_MAX, everyMs: 500 }, async () => {
      const { stdout } = await this.host.startOnNetwork(request, { timeoutMs: 1_000 }).ended;
      return stdout.trim() === version;
    });
  }

  runCommand(): Promise<string> {
    return sh(this.#laptop, `robonet run --on ${this.host.name} -- true`);
  }

  /** Returns the bytes sent and received at the remote device's own interface, which includes multicast on its LAN. */
  async interfaceBytes(): Promise<number> {
    return Number(await sh(this.host, "awk '/ eth0:/ {print $2 + $10}' /proc/net/dev"));
  }
}

/** Creates the main site's mesh, and the remote devices, each of which joins and gets its app from its own site. */
export async function setUpHome(lab: Lab, memberKind: HostKind, deviceNames: readonly string[]): Promise<Home> {
  const laptop = await lab.addHost({ name: 'laptop', maker: 'dell', ownsKey: true, programs: laptopPrograms() });
  const members = await lab.addHosts(['a', 'b', 'c'].map((name) => ({ name, kind: memberKind })));
  const programs = { 'downloaded-robonet': laptopPrograms()['robonet'] ?? '' };
  const hosts = await lab.addHosts(deviceNames.map((name) => ({ name, kind: 'full', programs })));
  const logins = members.map(({ address }) => `admin@${address}`).join(' ');
  const sites = await lab.sites();
  await sh(laptop, `provision --found home ${logins} --accept-new --yes`);
  await sh(laptop, `robonet config set public_addresses ${await sites.forward(members[0] as Host)} --yes`);
  await pushVersion(laptop, '1');
  const devices: Device[] = [];
  for (const host of hosts) {
    devices.push(new Device(host, await sites.add([host]), laptop));
    await sh(
      host,
      'cat >/root/token; downloaded-robonet join --token-file /root/token',
      await sh(laptop, 'robonet invite --remote'),
    );
  }
  await Promise.all(
    devices.map(async (device) => {
      const responds = (): Promise<boolean> => device.runCommand().then(() => true);
      await waitFor(`${device.host.name} responds`, { withinMs: 2 * MINUTE, everyMs: 3_000 }, responds);
      await device.deploy('1');
      await device.untilServes('1');
    }),
  );
  return { laptop, members, devices };
}
