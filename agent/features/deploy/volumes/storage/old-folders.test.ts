import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { startAgents } from '#test/kit/agents.ts';
import { describeOldFolder, findOldFolders } from './old-folders.ts';

test.runIf(process.getuid() === 0)("a replacement disk's volumes are not an earlier installation's", async () => {
  const mesh = await startAgents(['a']);
  onTestFinished(() => mesh.stop());
  const platform = mesh.agents[0].platform('volumes');
  const [dead, disk] = ['dead', 'new'].map((name) => join(mesh.folder, name));
  platform.state.file({ name: 'location.json', isCache: true }).writeJson(dead);
  // As release 0.3 chose it.
  const root = join(disk, 'robonet/own');
  mkdirSync(root, { recursive: true });
  writeFileSync(join(root, 'data-disk'), '');
  platform.dataDisk.saveMove({ to: { path: disk, root }, vacated: [] });
  platform.dataDisk.endMove();
  const live = join(platform.dataDisk.folder('volumes'), 'data');
  const earlier = join(disk, 'robonet/earlier/volumes/data');
  for (const folder of [live, earlier]) mkdirSync(join(folder, 'local'), { recursive: true });
  expect(await findOldFolders(platform)).toEqual([earlier]);
  expect(describeOldFolder(platform, earlier)).toContain('earlier installation');

  mkdirSync(dead);
  expect(await findOldFolders(platform)).toContain(live);
  expect(describeOldFolder(platform, live)).toContain('may have newer data');
});
