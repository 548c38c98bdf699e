/** What the Apps page and an app's own page both show. */
import type { ServiceView } from '#agent/features/deploy/services/contract.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Cell, Entries } from '#agent/platform/contract/panel.ts';

export interface Facts {
  entriesOf(app: ServiceView): Entries;
  hasUpdate(app: ServiceView): boolean;
}

const UNKNOWN: Cell = { text: 'unknown', tone: 'muted' };

/** A part that cannot be read is shown as unknown, and the apps stay listed. */
export async function readFacts(api: ApiCaller): Promise<Facts> {
  const [backups, updates] = await Promise.all([
    api.call('backups.apps', {}).catch(() => undefined),
    api.call('autoupdate.list', {}).catch(() => undefined),
  ]);
  const hasUpdate = ({ name }: ServiceView): boolean =>
    updates?.apps.some((app) => app.name === name && app.available.length > 0) === true;
  const backupOf = ({ name }: ServiceView): Cell => {
    const backup = backups?.find((app) => app.name === name);
    if (backup === undefined) return UNKNOWN;
    return backup.backedUpAt === null
      ? { text: 'never', tone: backup.hasData ? 'warning' : 'muted' }
      : { value: backup.backedUpAt, unit: 'time' };
  };
  return {
    hasUpdate,
    entriesOf: (app) => [
      ['Link', linkOf(app)],
      ['Last backup', backupOf(app)],
      ['Runs on', app.replicas.map(({ node }) => node).join(', ')],
      ['Update', hasUpdate(app) ? { text: 'available', tone: 'active' } : null],
    ],
  };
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
