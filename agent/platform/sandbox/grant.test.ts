import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { grantSchema } from './grant.ts';
import { deviceBindings } from './systemd-unit.ts';

test.each([
  ['/dev/serial/by-path/platform-xhci-hcd.0-usb-0:1:1.0-port0', true],
  ['/dev/serial/by-id/usb-Espressif_USB_JTAG_F4:12:FA:00:00:01-if00', true],
  ['/dev/ttyUSB0:/dev/motors', false],
  ['/dev/serial/by-path/usb-0:1:/dev/motors', false],
  ['/dev/serial/by-path/usb-0:1,ro', false],
  ['/dev/shm/a:b', false],
])('whether the device %s can be granted', (device, isValid) => {
  expect(grantSchema.safeParse({ devices: [device] }).success).toBe(isValid);
});

test('no colon reaches the bind mounts of a unit', () => {
  const dev = realpathSync(mkdtempSync(join(tmpdir(), 'dev-')));
  onTestFinished(() => rmSync(dev, { recursive: true }));
  const link = join(dev, 'by-path/usb-0:1');
  expect(deviceBindings(link)).toEqual([]);
  mkdirSync(join(dev, 'by-path'));
  writeFileSync(join(dev, 'ttyUSB0'), '');
  symlinkSync('../ttyUSB0', link);
  expect(deviceBindings(link)).toEqual([`BindReadOnlyPaths=-${dev}/by-path`, `BindPaths=-${dev}/ttyUSB0`]);
});
