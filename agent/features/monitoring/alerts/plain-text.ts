/** An alert in the owner's words. */
import { plainText } from '#agent/features/cluster/status/public/plain.ts';
import type { Plain } from '#agent/platform/health/health.ts';
import type { AlertView } from './contract.ts';

/** An alert is stored and sent whole, however many problems it has. */
const PROBLEMS_MAX = 3;

type Worded = Pick<AlertView, 'plain' | 'state'>;

/** For an alert about several problems. A statement about the data of only some would be a false reassurance. */
export function joinPlain(all: readonly Plain[]): Plain | undefined {
  const distinct = [...new Map(all.map((each) => [plainText(each), each])).values()];
  const [first, second] = distinct;
  if (first === undefined || second === undefined) return first;
  const headlines = [...new Set(distinct.map(({ headline }) => headline))];
  return {
    headline: headlines.slice(0, PROBLEMS_MAX).join(' '),
    data: distinct.every(({ data }) => data === first.data) ? first.data : 'Data may be affected.',
    step: "See all problems on the mesh's page.",
  };
}

export function headlineOf({ plain, state }: Worded): string | undefined {
  return plain && (state === 'resolved' ? `Resolved: ${plain.headline}` : plain.headline);
}

/** Undefined for an alert that is about no problem of `status`. */
export function leadOf(alert: Worded): string | undefined {
  return alert.plain === undefined || alert.state === 'resolved' ? headlineOf(alert) : plainText(alert.plain);
}
