import { expect, test } from 'vitest';
import { isTiedToNode } from './devices.ts';
import { serviceSpec } from '../public/spec.ts';

const STICK = '/dev/serial/by-id/stick';
const node = (aid, devices?) => ({ aid, liveness: 'up', voter: true, capabilities: { devices } });
const owner = node('a', [{ stableNames: [STICK] }]);
const app = (devices, paths = []) => {
  const mounts = paths.map((source) => ({ type: 'host', source, target: source }));
  return serviceSpec.parse({
    containers: { hub: { image: 'hub', devices: devices.map((source) => ({ source })), mounts } },
  });
};

test.each([
  [[STICK], ['/run/udev', '/etc/localtime'], false],
  [[STICK], ['/srv/photos'], true],
  [[STICK, '/dev/ttyUSB1'], [], true],
  [['/dev/serial/by-path/port-1'], [], true],
  [[], ['/run/udev'], true],
])('an app with %j and %j is tied to its node: %s', (devices, paths, isTied) => {
  expect(isTiedToNode([owner, node('b', [])], app(devices, paths), undefined)).toBe(isTied);
});
