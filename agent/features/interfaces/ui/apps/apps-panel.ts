/** The start page. */
import { entriesOf } from '#agent/features/cluster/status/public/entries.ts';
import type { ServiceView } from '#agent/features/deploy/services/public/schemas.ts';
import { startAction } from '#agent/features/deploy/services/public/panel-parts.ts';
import type { Card } from '#agent/platform/contract/panel.ts';
import { START_PANEL } from '../panels/protocol.ts';
import type { Blocks, CorePanel } from '../panels/shared.ts';
import { appPage } from './app-page.ts';
import { pasteAction, updateAction } from './changes.ts';
import { linkOf, readFacts, subjectOf, troubleOf } from './facts.ts';

/** The checklist asks every node for its disks, which would delay the start page of a larger mesh. */
const CHECKLIST_NODES_MAX = 20;

async function checklistOf({ status, checklist }: Parameters<CorePanel['load']>[0]): Promise<Blocks> {
  if (status.nodes.length <= CHECKLIST_NODES_MAX) return checklist();
  return [{ kind: 'toolbar', links: [{ label: 'Open the set-up steps', panel: 'setup' }] }];
}

export const appsPanel: CorePanel = {
  id: START_PANEL,
  title: 'Apps',
  badge: ({ status }) => entriesOf(status.problems).filter(({ severity }) => severity !== 'notice').length,
  async load(request) {
    const { api, item } = request;
    if (item !== undefined) return appPage(request, item);
    const apps = await api.call('services.list', {});
    const facts = await readFacts(request, apps);
    const cardOf = (app: ServiceView): Card => ({
      ...subjectOf(app, request.status),
      link: { panel: START_PANEL, item: app.name },
      note: troubleOf(app, request.status),
      // Open leads to an app's web address, so only another kind of address is listed.
      entries: [
        ['Link', app.links?.some((link) => link.startsWith('http')) === true ? null : linkOf(app)],
        ...facts.entriesOf(app),
      ],
      actions: [
        ...(app.spec.replicas === 0 ? [{ ...startAction(api, app), primary: true }] : []),
        ...(facts.hasUpdate(app) ? [updateAction(api, app)] : []),
      ],
    });
    return [
      {
        kind: 'cards',
        title: 'Apps',
        cards: apps.map(cardOf),
        empty: 'No apps yet. The steps below keep their data safe.',
      },
      {
        kind: 'toolbar',
        links: [{ label: 'Install an app', panel: 'catalog', method: 'services.deploy' }],
        actions: [pasteAction(api)],
      },
      ...(apps.length === 0 ? await checklistOf(request) : []),
    ];
  },
};
