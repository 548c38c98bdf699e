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

/** Tune on `--brief`, which has its own seeds. */
export async function run({ brief, rounds }: SuiteOptions): Promise<SuiteResult> {
  const beganAt = performance.now();
  const detection = brief ? scoreDetection(100, 'tuning') : scoreDetection(1_000, 'scoring');
  const seconds = Math.round((performance.now() - beganAt) / 1_000);
  const throughput = await measureThroughput(rounds * PAIRS_PER_ROUND);
  const agents = (await measuredInLab('bench/sentinel/inside.ts', robonetProgram(), brief ? '4' : '1')) as AgentFigures;
  const { honest, attack, undoAll } = agents;
  const { attacks, falseEpisodes, confounders } = detection;
  const loud = attacks.filter(({ isLoud }) => isLoud);
  const rows = [...Map.groupBy(attacks, ({ name }) => name)].map(([name, episodes]) => {
    const times = caught(episodes);
    return [name, `${times.length} of ${episodes.length}`, times.length === 0 ? '' : String(median(times))];
  });
  const lines = [
    `Sentinel: ${detection.peerDays} peer-days with ${confounders} confounders, simulated in ${seconds} s`,
    ...renderTable([{ heading: 'attack' }, { heading: 'quarantined' }, { heading: 'median, s' }], rows),
    `quarantine precision ${(caught(attacks).length / (caught(attacks).length + falseEpisodes.quarantine)).toFixed(3)}, recall of loud attacks ${(caught(loud).length / loud.length).toFixed(3)}`,
    `false quarantines ${falseEpisodes.quarantine}, false disconnects ${falseEpisodes.disconnect}`,
    `false alerts per ten nodes and week ${((falseEpisodes.alert * PEER_DAYS_OF_TEN_IN_A_WEEK) / detection.peerDays).toFixed(2)}`,
    `calls per CPU second: ${Math.round(throughput.on)} with Sentinel, ${Math.round(throughput.off)} without; median loss ${(100 * throughput.loss).toFixed(1)} %`,
    `real agents, honest work without a key: restic prune deleted ${honest.pruned} objects, rclone sync ${honest.synced}; ${honest.alerts} alerts, ${honest.quarantines} quarantines`,
    `a member overwrites ${attack.objects} objects: quarantined on all nodes after ${attack.seconds?.toFixed(1) ?? 'no'} s and ${attack.overwritten} objects; ${attack.intact} intact after undo`,
    `in observe-only mode it overwrites ${undoAll.overwritten}; ${undoAll.intact} intact after undo, which takes ${undoAll.seconds.toFixed(1)} s`,
  ];
  return { figures: { detection, throughput, agents }, table: lines.join('\n') };
}

function caught(attacks: Detection['attacks']): readonly number[] {
  return attacks.flatMap(({ seconds }) => seconds ?? []);
}
