/** The pages that show what a remedy's method reads, or that have the form for it. Pure. */
import type { Api } from '#agent/platform/contract/contract.ts';
import type { Remedy, RemedyPage } from '#core/errors/remedy.ts';

/** Returns a method's page. `app` is the app or volume that the input names, if any. */
type PageFor = (app: string | undefined) => RemedyPage | undefined;

const panel =
  (id: string, title: string): PageFor =>
  () => ({ panel: id, title });

const sectionOfApp =
  (section: string, title: string, otherwise?: RemedyPage): PageFor =>
  (app) =>
    app === undefined ? otherwise : { panel: 'apps', item: app, section, title: `${title} of ${app}` };

const VOLUMES = { panel: 'volumes', title: 'Volumes' };

const PAGES: { readonly [Method in keyof Api]?: PageFor } = {
  'services.list': (app) => ({ panel: 'apps', item: app, title: app ?? 'Apps' }),
  'services.logs': sectionOfApp('log', 'Log'),
  'services.history': sectionOfApp('settings', 'Settings'),
  'volumes.list': sectionOfApp('data', 'Data', VOLUMES),
  'volumes.snapshots': sectionOfApp('data', 'Data'),
  'volumes.export': sectionOfApp('data', 'Data'),
  'volumes.space': () => VOLUMES,
  'backups.list': panel('backups', 'Backups'),
  'backups.schedule': panel('backups', 'Backups'),
  'objects.status': panel('store', 'File store'),
  'plugins.list': panel('plugins', 'Plugins'),
  'pools.jobs': panel('pools', 'Pools'),
  'pools.status': panel('pools', 'Pools'),
  'workflows.show': panel('workflows', 'Workflows'),
  'workflows.approve': panel('workflows', 'Workflows'),
  answer: panel('approvals', 'Approvals'),
};

export function pageOf({ page, method, input }: Remedy): RemedyPage | undefined {
  if (page !== undefined) return page;
  const subject = input['name'] ?? input['volume'];
  // The volumes of a global app on one node are named APP@NODE, and one volume APP/VOLUME.
  const app = typeof subject === 'string' ? subject.split(/[@/]/)[0] : undefined;
  return Object.entries(PAGES).find(([name]) => name === method)?.[1](app);
}
