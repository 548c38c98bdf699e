/** What many small apps cost, beside Docker Compose on one host. */
import { measuredInLab } from '#bench/in-lab.ts';
import type { SuiteOptions, SuiteResult } from '#bench/suite.ts';
import { dockerTree } from '#test/lan/lab/base-tree.ts';
import { type Figure, figureTable, PARTS, type Settings } from './figures.ts';

export async function run({
  brief,
  apps = brief ? 4 : 20,
  idleSeconds = 30,
  parts = PARTS,
}: SuiteOptions): Promise<SuiteResult> {
  const unknown = parts.find((part) => !PARTS.some((each) => each === part));
  if (unknown !== undefined) throw new Error(`there is no part ${unknown}; there are ${PARTS.join(', ')}`);
  if (!Number.isInteger(apps) || apps < 3 || apps > 21) throw new Error('--apps must be between 3 and 21');
  if (parts.includes('docker')) await dockerTree();
  const settings: Settings = { parts, apps, seconds: idleSeconds };
  const figures = (await measuredInLab('bench/household/inside.ts', JSON.stringify(settings))) as readonly Figure[];
  return { figures, table: `\nHousehold: ${apps} apps, with the ratio to Docker\n\n${figureTable(figures)}\n` };
}
