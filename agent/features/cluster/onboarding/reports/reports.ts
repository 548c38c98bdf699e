/**
 * Records failures outside the agent, such as an unwritten card or a refused release, as events on every online member. Reports are unverified: they name their
 * sender and affect no decision.
 */
import type { WireHandler } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { textOf, utf8 } from '#core/bytes/bytes.ts';
import { printable } from '#core/terminal/table.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import { REPORT_CHARACTERS_MAX, REPORTS_PER_MINUTE_MAX } from '#agent/features/cluster/onboarding/public/limits.ts';
import type { Report } from './report.ts';

const CODES = { card: 'CARD_FAILED', update: 'UPDATE_REFUSED' } as const;

interface Reports {
  receive(about: Report['about']): WireHandler;
  /** Records a report on this node and sends it to the other online nodes. Returns how many nodes recorded it. */
  send(report: Report): Promise<{ readonly heard: number }>;
}

export function shareReports(node: MeshNode): Reports {
  const record = (by: string, { about, text }: Report): void => {
    node.record({
      code: CODES[about],
      severity: 'warning',
      text: printable(`${by} reports: ${text.slice(0, REPORT_CHARACTERS_MAX)}`),
    });
  };
  let recent: readonly { readonly from: string; readonly at: number }[] = [];
  const receive: Reports['receive'] = (about) => (body, from) => {
    const now = systemClock.mono();
    recent = recent.filter(({ at }) => now - at < MINUTE);
    if (recent.filter((each) => each.from === from).length >= REPORTS_PER_MINUTE_MAX) return Uint8Array.of(0);
    recent = [...recent, { from, at: now }];
    record(node.status().nodes.find(({ aid }) => aid === from)?.name ?? from, { about, text: textOf(body) ?? '' });
    return Uint8Array.of(1);
  };
  const send: Reports['send'] = async (report) => {
    const { self, nodes } = node.status();
    record(self.name, report);
    const others = nodes.filter((each) => !each.self && each.liveness === 'up');
    const answers = await Promise.allSettled(
      others.map(
        async ({ aid }) => (await node.request(aid, `report.${report.about}`, utf8(report.text), 5 * SECOND))[0] === 1,
      ),
    );
    return { heard: 1 + answers.filter((answer) => answer.status === 'fulfilled' && answer.value).length };
  };
  return { receive, send };
}
