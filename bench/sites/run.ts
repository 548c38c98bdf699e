/** Remote devices behind address translation, on links of 512 kbit/s with a round trip of 300 ms. */
import { measuredInLab } from '#bench/in-lab.ts';
import type { SuiteOptions, SuiteResult } from '#bench/suite.ts';
import { SECOND } from '#core/time/time.ts';
import { stagedUpdate } from '#test/sim/agents/fleet.ts';
import { type Figures, figureTable, PARTS, type Settings } from './figures.ts';

/**
 * The parts that share a lab. The idle part has its own mesh, so that other deployments do not count as its traffic.
 */
const LABS = [['idle'], ['layer', 'outages']];

async function measureFleet(sizes: readonly (10 | 100)[]): Promise<Figures> {
  const figures: Figures = {};
  for (const devices of sizes) {
    const { completed, virtualMs, idleBytesPerDay } = await stagedUpdate(devices);
    figures[`${devices} simulated devices: complete a staged update`] = completed;
    figures[`${devices} simulated devices: its duration, s`] = virtualMs / SECOND;
    figures[`${devices} simulated devices: MB a day of an idle one`] = idleBytesPerDay / 1e6;
  }
  return figures;
}

export async function run({
  brief,
  apps = brief ? 2 : 20,
  idleSeconds = brief ? 60 : 300,
  megabytes = brief ? 2 : 10,
  parts = PARTS,
}: SuiteOptions): Promise<SuiteResult> {
  const unknown = parts.find((part) => !PARTS.some((each) => each === part));
  if (unknown !== undefined) throw new Error(`there is no part ${unknown}; there are ${PARTS.join(', ')}`);
  const measure = async (offered: readonly string[]): Promise<unknown> => {
    const chosen = offered.filter((part) => parts.includes(part));
    const settings: Settings = { parts: chosen, apps, idleSeconds, layerBytes: megabytes * 1e6 };
    return chosen.length === 0 ? {} : measuredInLab('bench/sites/inside.ts', JSON.stringify(settings));
  };
  const figures: Figures = {};
  // The labs mostly wait for their links, which leaves a core to the simulator.
  const fleet = parts.includes('fleet') ? [measureFleet(brief ? [10] : [10, 100])] : [];
  const measurements = [...LABS.map(measure), ...fleet];
  await Promise.allSettled(measurements);
  Object.assign(figures, ...(await Promise.all(measurements)));
  return { figures, table: `\nDevices at other sites\n\n${figureTable(figures)}\n` };
}
