import { renderTable } from '#core/terminal/table.ts';
import { median } from '../statistics.ts';
import type { SuiteOptions, SuiteResult } from '../suite.ts';
import { type Detection, scoreDetection } from './detection.ts';
import { measureThroughput } from './throughput.ts';

const PAIRS_PER_ROUND = 6;
const PEER_DAYS_OF_TEN_IN_A_WEEK = 70;

/** Tune on `--brief`, which has its own seeds. */
export async function run({ brief, rounds }: SuiteOptions): Promise<SuiteResult> {
  const beganAt = performance.now();
  const detection = brief ? scoreDetection(100, 'tuning') : scoreDetection(1_000, 'scoring');
  const seconds = Math.round((performance.now() - beganAt) / 1_000);
  const throughput = await measureThroughput(rounds * PAIRS_PER_ROUND);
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
  ];
  return { figures: { detection, throughput }, table: lines.join('\n') };
}

function caught(attacks: Detection['attacks']): readonly number[] {
  return attacks.flatMap(({ seconds }) => seconds ?? []);
}
