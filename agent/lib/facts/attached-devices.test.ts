import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { stageFacts } from '#test/kit/stage-facts.ts';
import { plugStick, stickPath } from '#test/kit/usb-stick.ts';
import { filesOf, readAttachedDevices } from './attached-devices.ts';
import { findDevice } from './device-names.ts';
import { openFacts } from './facts-root.ts';

test('lists each kind of device, without hubs and codecs, and finds one only by a whole name', () => {
  const folder = mkdtempSync(join(tmpdir(), 'robonet-devices-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  plugStick(folder, 'A12');
  const files =
    'ttyS0 video0 video10 gpiochip0 i2c-1 snd/controlC1 snd/pcmC1D0c snd/pcmC10D0p bus/usb/002/001 bus/usb/002/007';
  stageFacts(join(folder, 'dev'), Object.fromEntries(files.split(' ').map((file) => [file, ''])));
  stageFacts(join(folder, 'sys/class/video4linux'), { 'video0/name': 'unicam', 'video10/name': 'bcm2835-codec' });
  stageFacts(join(folder, 'sys/bus/usb/devices/usb2'), {
    idVendor: '1d6b',
    bDeviceClass: '09',
    busnum: '2',
    devnum: '1',
  });
  stageFacts(join(folder, 'sys/bus/usb/devices/2-1'), {
    idVendor: '0bda',
    idProduct: '2838',
    busnum: '2',
    devnum: '7',
  });
  const facts = openFacts(folder);
  const devices = readAttachedDevices(facts);
  expect(devices.map(({ kind, path, stableNames }) => [kind, path, ...stableNames].join(' '))).toEqual([
    `serial /dev/ttyUSB0 ${stickPath('A12')} /dev/usb-id/10c4-ea60-A12`,
    'usb /dev/bus/usb/002/007 /dev/usb-id/0bda-2838',
    'video /dev/video0',
    'sound /dev/snd/controlC1',
    'gpio /dev/gpiochip0',
    'i2c /dev/i2c-1',
  ]);
  expect(filesOf(facts, devices[3])).toEqual(['/dev/snd/controlC1', '/dev/snd/pcmC1D0c']);
  const ids = ['10c4', '10c4-ea60', '10c4-ea60-A1', '10c4-ea60-A12'];
  expect(ids.filter((id) => findDevice(devices, `/dev/usb-id/${id}`))).toEqual(['10c4-ea60', '10c4-ea60-A12']);
});
