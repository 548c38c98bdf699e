import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { features } from '#agent/features.ts';
import { loadCatalog } from '#agent/features/cluster/config/public/catalog.ts';
import { settingsSchema } from '#agent/platform/config/settings.ts';

test('docs/reference/node.md lists exactly the settings that exist', async () => {
  const page = readFileSync(join(import.meta.dirname, '../docs/reference/node.md'), 'utf8');
  const section = page.split('# Settings\n')[1]!.split('\n## ')[0]!;
  const rows = [...section.matchAll(/^\| (`[^|]+) \|/gm)];
  const listed = rows.flatMap(([, names]) => names!.replaceAll('`', '').split(', '));
  const existing = new Set([
    ...Object.keys(settingsSchema.shape),
    ...(await loadCatalog(features)).map(({ name }) => name),
  ]);
  expect(listed.sort()).toEqual([...existing].sort());
});
