/** What the Apps page and an app's own page both show. */
import type { ServiceView } from '#agent/features/deploy/services/contract.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Cell, Entries } from '#agent/platform/contract/panel.ts';

export interface Facts {
  entriesOf(app: ServiceView): Entries;
  hasUpdate(app: ServiceView): boolean;
}

export function readFacts(_api: ApiCaller): Promise<Facts> {
  return Promise.resolve({
    hasUpdate: () => false,
    entriesOf: (app) => [
      ['Link', linkOf(app)],
      ['Runs on', app.replicas.map(({ node }) => node).join(', ')],
    ],
  });
}

function linkOf({ links = [] }: ServiceView): Cell {
  const url = links.find((link) => link.startsWith('https:')) ?? links[0];
  return url === undefined ? null : { text: url.replace(/^https?:\/\//, ''), url };
}

/** Why it is not running as defined. */
export function troubleOf({ state, stalled, unplaced, replicas }: ServiceView): string | undefined {
  if (state === 'healthy') return undefined;
  return stalled ?? unplaced ?? replicas.find((replica) => replica.state !== 'healthy')?.detail ?? undefined;
}
