import { existsSync } from 'node:fs';
import { expect, test, vi } from 'vitest';
import { cardKind } from './card-kind.ts';

vi.mock('node:fs', async (original) => ({ ...(await original()), existsSync: vi.fn() }));

test.each([
  ['/var/lib/robonet', '', 'pi-os'],
  ['/var/lib/robonet', '/run/systemd/container', 'other'],
  ['/tmp/state', '', 'other'],
])('only the installed agent of a machine with its own kernel has a card: %s %s', (stateDirectory, more, kind) => {
  existsSync.mockImplementation((path) => ['/run/systemd/system', '/etc/rpi-issue', more].includes(path));
  expect(cardKind({ stateDirectory })).toBe(kind);
});
