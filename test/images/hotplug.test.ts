import { afterAll, describe, expect, test } from 'vitest';
import { waitFor } from '../lan/lab/wait-for.ts';
import { tinyImage } from '../lan/stage/container-image.ts';
import { useLan } from '../lan/stage/lan.ts';
import { AppMesh, ATTIC, onAttic } from './app-mesh.ts';

const BY_ID = '/dev/serial/by-id/usb-QEMU_QEMU_USB_SERIAL_mine-if00-port0';
const USB_ID = '/dev/usb-id/0403-6001-mine';
const COMPOSE = `services:
  writer:
    build: .
    restart: always
    network_mode: none
    devices: ['${BY_ID}:/dev/first', '${USB_ID}:/dev/second']
x-robonet: {start_period: 10m}
`;
/** It opens its devices once, and does not notice when they go. */
const DOCKERFILE = `FROM tiny:1
RUN echo limits $(cd /sys/fs/cgroup$(grep -o '/.*' /proc/self/cgroup); cat cpu.weight pids.max memory.max)
CMD exec 3>/dev/first 4>/dev/second; while sleep 5; do echo by-path >&3; echo by-identity >&4; done
`;

describe("kind hotplug: QEMU's USB serial adapter on Debian 13's kernel and udev", { timeout: 3_600_000 }, () => {
  const lan = useLan(() => []);
  let mesh;
  let stick;
  afterAll(() => mesh?.machine.remove());
  const appWrites = () =>
    waitFor('the app writes to the stick', { withinMs: 600_000, everyMs: 1_000 }, () =>
      /by-path\s+by-identity/.test(stick.received()),
    );

  test('a node announces a stick that is plugged in', async () => {
    mesh = await AppMesh.powerOn(lan.lab);
    await mesh.eventually(onAttic('true'));
    // The machine must be the only one that can build.
    await mesh.eventually(`rm -f /usr/bin/podman; provision --found home ${ATTIC} --accept-new --yes`);
    stick = await mesh.machine.plugSerial('mine');
    const listed = await mesh.eventually('robonet node attic | grep -C 1 by-id');
    for (const text of ['/dev/ttyUSB0 (serial) QEMU USB SERIAL', BY_ID, USB_ID]) expect(listed).toContain(text);
  });

  test('an app is built within the limits of cgroup v2, and reaches the stick by both names', async () => {
    await mesh.eventually('robonet image push -', await tinyImage({ name: 'localhost/tiny:1', text: '' }));
    await mesh.sh('mkdir hub; cat >hub/compose.yaml', COMPOSE);
    await mesh.sh('cat >hub/Dockerfile', DOCKERFILE);
    expect.soft(await mesh.sh('robonet app up hub --yes 2>&1')).toMatch(/^limits 10 2048 \d{9}$/m);
    await appWrites();
  });

  test('the app stops without it, ignores another stick with its number, and returns with it', async () => {
    await stick.unplug();
    await mesh.eventually('{ robonet status || :; } | grep "mine.* is missing"');
    const other = await mesh.machine.plugSerial('other');
    await mesh.eventually('robonet node attic | grep -A 1 ttyUSB0 | grep SERIAL_other');
    stick = await mesh.machine.plugSerial('mine');
    await appWrites();
    expect(await mesh.sh('robonet node attic | grep -A 1 ttyUSB1')).toContain(BY_ID);
    expect(other.received()).toBe('');
  });
});
