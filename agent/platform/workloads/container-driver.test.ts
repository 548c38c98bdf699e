import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ContainerDriver } from './container-driver.ts';
import { ServiceFolder } from './container-folder.ts';
import { runAsRoot } from './podman.ts';
import { isSystemStopping } from './shutdown.ts';

vi.mock('./container-units.ts');
vi.mock('./podman.ts');
vi.mock('./shutdown.ts');

test.each([
  ['removes its containers', false, 1],
  ['starts no unit during a shutdown, which systemd would refuse', true, 0],
])('the stop of a service whose unit has failed to start %s', async (_, isStopping, removals) => {
  const root = mkdtempSync(join(tmpdir(), 'robonet-driver-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const folder = new ServiceFolder(join(root, 'notes'));
  folder.writePlan({ version: '1', containers: [], ports: [] });
  vi.mocked(runAsRoot).mockClear();
  vi.mocked(isSystemStopping).mockResolvedValue(isStopping);
  await new ContainerDriver(root, {}).stop('notes');
  expect(runAsRoot).toHaveBeenCalledTimes(removals);
  expect(folder.exists).toBe(false);
});
