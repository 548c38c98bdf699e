/** Words an alert in plain language for the mesh's owner. */
import { plainText } from '#agent/features/cluster/status/public/plain.ts';
import type { Plain } from '#agent/platform/health/health.ts';
import type { AlertView } from './contract.ts';

/** The most problem headlines in one alert's text. It is bounded because an alert is stored and sent whole. */
const PROBLEMS_MAX = 3;

type Worded = Pick<AlertView, 'plain' | 'state'>;

/**
 * Merges the plain-language texts of several problems into one; undefined if there are none. If they differ about the
 * data, it says that data may be affected, because a statement about only some would be a false reassurance.
 */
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

/**
 * Returns the plain-language text with which an alert's message begins. Undefined for an alert that is not about a
 * problem of `status`.
 */
export function leadOf(alert: Worded): string | undefined {
  return alert.plain === undefined || alert.state === 'resolved' ? headlineOf(alert) : plainText(alert.plain);
}
