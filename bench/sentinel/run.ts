import { renderTable } from '#core/terminal/table.ts';
import { robonetProgram } from '#test/lan/stage/programs.ts';
import { measuredInLab } from '../in-lab.ts';
import { median } from '../statistics.ts';
import type { SuiteOptions, SuiteResult } from '../suite.ts';
import { type Detection, scoreDetection } from './detection.ts';
import type { AgentFigures } from './inside.ts';
import { measureThroughput } from './throughput.ts';

const PAIRS_PER_ROUND = 6;
const PEER_DAYS_OF_TEN_IN_A_WEEK = 70;

export async function runThroughput({ rounds }: SuiteOptions): Promise<SuiteResult> {
  const throughput = await measureThroughput(rounds * PAIRS_PER_ROUND);
  const cost = `calls per CPU second: ${Math.round(throughput.on)} with Sentinel, ${Math.round(throughput.off)} without; median loss ${(100 * throughput.loss).toFixed(1)} %`;
  return { figures: throughput, table: cost };
}

/** Measures how soon Sentinel stops a node that overwrites stored files. */
export async function run({ brief }: SuiteOptions): Promise<SuiteResult> {
  const attack = await withAgents('attack', brief);
  const stop = `a member starts to overwrite ${attack.objects} objects: quarantined on all nodes after ${attack.seconds?.toFixed(1) ?? 'no'} s; undo reverts ${attack.reverted}, and ${attack.intact} are intact`;
  return { figures: attack, table: stop };
}

export async function runUndo({ brief }: SuiteOptions): Promise<SuiteResult> {
  const figures = await withAgents('undoAll', brief);
  return {
    figures,
    table: `in observe-only mode a member overwrites ${figures.objects} objects; undo reverts ${figures.reverted}, and ${figures.intact} are intact`,
  };
}

export async function runHonest({ brief }: SuiteOptions): Promise<SuiteResult> {
  const figures = await withAgents('honest', brief);
  const { pruned, synced, alerts, quarantines } = figures;
  return {
    figures,
    table: `without a key, restic prune deleted ${pruned} objects and rclone sync ${synced}; ${alerts} alerts, ${quarantines} quarantines`,
  };
}

/** Scores Sentinel's detection on simulated meshes. Tune thresholds only with `--brief`, which has its own seeds. */
export function runDetection({ brief }: SuiteOptions): SuiteResult {
  const detection = brief ? scoreDetection(100, 'tuning') : scoreDetection(1_000, 'scoring');
  const { attacks, falseEpisodes, confounders } = detection;
  const loud = attacks.filter(({ isLoud }) => isLoud);
  const rows = [...Map.groupBy(attacks, ({ name }) => name)].map(([name, episodes]) => {
    const times = caught(episodes);
    return [name, `${times.length} of ${episodes.length}`, times.length === 0 ? '' : String(median(times))];
  });
  const lines = [
    `Sentinel: ${detection.peerDays} peer-days with ${confounders} confounders`,
    ...renderTable([{ heading: 'attack' }, { heading: 'quarantined' }, { heading: 'median, s' }], rows),
    `quarantine precision ${(caught(attacks).length / (caught(attacks).length + falseEpisodes.quarantine)).toFixed(3)}, recall of loud attacks ${(caught(loud).length / loud.length).toFixed(3)}`,
    `false quarantines ${falseEpisodes.quarantine}, false disconnects ${falseEpisodes.disconnect}`,
    `false alerts per ten nodes and week ${((falseEpisodes.alert * PEER_DAYS_OF_TEN_IN_A_WEEK) / detection.peerDays).toFixed(2)}`,
  ];
  return { figures: detection, table: lines.join('\n') };
}

async function withAgents<Part extends keyof AgentFigures>(part: Part, brief: boolean): Promise<AgentFigures[Part]> {
  return (await measuredInLab(
    'bench/sentinel/inside.ts',
    robonetProgram(),
    part,
    brief ? '10' : '1',
  )) as AgentFigures[Part];
}

function caught(attacks: Detection['attacks']): readonly number[] {
  return attacks.flatMap(({ seconds }) => seconds ?? []);
}
