/** PCs install themselves from the network, beside a router that serves DHCP. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { addWindows, diskOf } from '../kit/pc-disks.ts';
import { startCommand } from '../lan/lab/command.ts';
import { waitFor } from '../lan/lab/wait-for.ts';
import { boardWithCard } from '../lan/stage/card.ts';
import { tinyImage } from '../lan/stage/container-image.ts';
import { useLan } from '../lan/stage/lan.ts';
import { found } from '../lan/stage/mesh.ts';
import { dnsmasqPackages } from '../lan/stage/podman-packages.ts';
import { robonetProgram } from '../lan/stage/programs.ts';
import { serveAddresses } from './boards.ts';
import { emptyDisk, publishRelease, sh, STEP_MS, untilWriting, usePcs } from './installing.ts';

const RELEASE = '10.77.0.1:8000';
const APP = { services: { web: { image: 'localhost/tiny:1', ports: ['8080:8080'], deploy: { mode: 'global' } } } };
const servers = [];
let folder, leaseBefore;

/** A lab host's files are in memory, where the image would count against the agent's limit. */
async function stateOnDisk(root) {
  folder = mkdtempSync('/var/tmp/robonet-netboot-');
  await sh('mkdir -p "$1" "$2"; mount --bind "$1" "$2"', join(folder, 'state'), join(root, 'var/lib/robonet'));
}
const alterations = [stateOnDisk, async (root) => (await dnsmasqPackages())(root)];

const lan = useLan(
  () => [{ name: 'attic', kind: 'full', alterations, programs: { robonet: robonetProgram() } }],
  async () => {
    servers.push(await serveAddresses(lan.lab.bridge, folder));
    await found(lan.host('attic'));
  },
);
afterAll(async () => {
  await lan.host('attic').powerCut();
  for (const { child } of servers) child.kill();
  rmSync(folder, { recursive: true });
});

async function onNode(script, stdin = '') {
  const output = await lan
    .host('attic')
    .check(['env', '-C', '/srv', 'bash', '-ec', script], { timeoutMs: STEP_MS, stdin });
  process.stderr.write(`${new Date().toISOString().slice(11, 19)} ${script}\n${output}\n`);
  return output;
}
const eventually = (script) => waitFor(script, { withinMs: STEP_MS, everyMs: 10_000 }, () => onNode(script));
const listening = () => onNode("ss -Hlntu | grep -E ':(67|69|4011|7469) ' || true");

/** Runs a script on another device, whose interface is `lan`. */
function asClient(mac, script) {
  const whole = `ip netns add client; trap 'ip link del client; ip netns del client' EXIT
ip link add client up master "$1" type veth peer name lan address ${mac} netns client; ip -n client link set lan up
ip netns exec client sh -ec "$2"`;
  return sh(whole, lan.lab.bridge, script);
}

/** All that an ordinary DHCP client learns. */
function lease() {
  const print = join(folder, 'print-lease');
  writeFileSync(print, '#!/bin/sh\n[ $1 != bound ] || env | grep ^[a-z] | sort\n', { mode: 0o755 });
  return asClient('02:00:00:00:00:99', `busybox udhcpc -i lan -fnq -t 20 -s ${print}`);
}

describe('kind netboot', { timeout: 4 * STEP_MS }, () => {
  const switchOn = usePcs();

  test('the option starts a proxy, and other clients get the lease that they had', async () => {
    leaseBefore = await lease();
    expect(leaseBefore).toContain('serverid=10.77.0.1\n');
    const release = await publishRelease(folder, `http://${RELEASE}/`);
    servers.push(startCommand(['busybox', 'httpd', '-f', '-p', RELEASE, '-h', release], { timeoutMs: 10 * STEP_MS }));
    await onNode('mkdir -p /etc/robonet; cat >/etc/robonet/release.pub', readFileSync(`${release}.pub`));
    await onNode('robonet colonize on --on attic -- --policy never --every 10m');
    expect(await listening()).toBe('');
    await onNode(`robonet colonize on --netboot --install-empty --release http://${RELEASE}/`);
    await eventually('robonet colonize | grep "It answers network boots"');
    expect(await listening()).toContain(':4011');
    expect(await lease()).toBe(leaseBefore);
  });

  test('without firmware: an installed machine gets no further answer, and joins with the seed that it was served', async () => {
    const mac = 'dc:a6:32:00:00:31';
    const { address } = lan.host('attic');
    const fetch = (name, ...words) =>
      sh('busybox wget -q -Y off -O - "$@"', ...words, `http://${address}:7469/${mac}/${name}`);
    const report = (phase, state) =>
      fetch('report', '--post-data', `${phase}\n${Object.values(diskOf('sda', state)).join('\t')}`);
    const offers = () => {
      const script = `tcpdump -lnv --immediate-mode -i lan udp and src port 67 & sleep 5
busybox udhcpc -i lan -fnqB -s /bin/true -V PXEClient:Arch:00007 -x 93:0007 || true; sleep 3; kill $!`;
      return asClient(mac, script);
    };
    expect(await offers()).toContain(`${address}.67 >`);
    expect(await sh('busybox tftp -g -r grub/grub.cfg -l - "$1"', address)).toContain(address);
    expect(await report('started', 'empty')).toMatch(/^install sda /);
    await report('finished', 'used');
    expect([...new Set((await offers()).match(/\S+(?=\.67 >)/g))]).toEqual(['10.77.0.1']);
    await lan.lab.addHost(boardWithCard('stand-in', 31, await fetch('seed')));
    await eventually('robonet nodes | grep -E "pc-000031.* online"');
  });

  test('the mesh has a global app', async () => {
    await onNode(
      'cat >tiny.tar; robonet image push tiny.tar',
      await tinyImage({ name: 'localhost/tiny:1', text: 'everywhere' }),
    );
    await onNode('mkdir web; cat >web/compose.yaml; robonet app up web --yes', JSON.stringify(APP));
  });

  test('a BIOS PC with NTFS is unchanged until the owner confirms, and then boots the installed system', async () => {
    const disk = await emptyDisk(join(folder, 'family'));
    addWindows(disk);
    await sh('cp --sparse=auto "$1" "$1.before"', disk);
    const mac = '3c:d9:2b:00:00:12';
    const pc = await switchOn({
      name: 'family',
      kind: 'bios',
      disk,
      mac,
      bridge: lan.lab.bridge,
      networkBoot: 'first',
    });
    await pc.shows(/OWN SYSTEM/, STEP_MS);
    await pc.powerCut();
    const since = pc.console.length;
    await pc.powerOn();
    await pc.shows(/OWN SYSTEM/, STEP_MS, since);
    expect(pc.console.slice(since)).not.toContain('roboNet');
    await pc.powerCut();
    expect(await onNode('robonet requests')).toMatch(/left unchanged\n.*"Our photos" NTFS/);
    expect(await sh('qemu-img compare -f raw -F raw "$1" "$1.before"', disk)).toContain('identical');

    await onNode(`robonet colonize install ${mac} --erase vda`);
    await pc.powerOn();
    await pc.shows(/roboNet: installed[^]*checking the card/, STEP_MS);
    await pc.powerCut();
    expect(pc.console.match(/roboNet: installing/g)).toHaveLength(1);
  });

  test('an empty PC with Secure Boot runs the app with no step by the owner, and uses all of its 4 TB', async () => {
    const disk = await emptyDisk(join(folder, 'empty'), 4e12);
    const mac = '3c:d9:2b:00:00:11';
    const pc = await switchOn({
      name: 'empty',
      kind: 'secure',
      disk,
      mac,
      bridge: lan.lab.bridge,
      networkBoot: 'last',
    });
    await untilWriting(disk);
    expect(await onNode('robonet requests')).toContain(`(${mac}): installing`);
    await pc.shows(/member of homelab/, STEP_MS);
    const [, address] = /:00:11 (\S+)/.exec(readFileSync(join(folder, 'leases'), 'utf8'));
    await eventually(`curl -fsS -m 20 http://${address}:8080 | grep everywhere`);
    const facts = await onNode("robonet run --on pc-000011 -- sh -c 'cat /sys/kernel/security/lockdown; df -H /'");
    expect(facts).toContain('[integrity]');
    expect(facts).toMatch(/ (4\.0|3\.9)T /);
  });

  test('`colonize off` leaves nothing listening', async () => {
    expect(await listening()).not.toBe('');
    await onNode('robonet colonize off');
    await expect.poll(listening, { timeout: 60_000, interval: 2_000 }).toBe('');
    expect(await lease()).toBe(leaseBefore);
  });
});
