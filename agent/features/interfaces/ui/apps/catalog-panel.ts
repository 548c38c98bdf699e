/** Searching the catalogues, and installing from them. */
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import type { AppDetails, CatalogView, Variable } from '#agent/features/deploy/catalog/contract.ts';
import { removeCatalog } from '#agent/features/deploy/catalog/public/changes.ts';
import type { Action, Block, Field, Panel, PanelRequest, Row } from '#agent/platform/contract/panel.ts';
import { START_PANEL } from '../panels/protocol.ts';
import { time } from '../panels/shared.ts';
import { installAction, NAME_FIELD, pasteAction } from './changes.ts';
import { removedAppsTable } from './removed.ts';

const NO_CATALOG = 'This mesh has no catalogue yet. An admin can add one in the CasaOS format.';

const addCatalog: Action = {
  label: 'Add a catalogue',
  method: 'catalog.add',
  input: {},
  fields: [
    {
      name: 'source',
      label: 'Address of its ZIP file',
      hint: 'A node downloads it now and every week, which can take some minutes.',
    },
  ],
  done: 'The catalogue is added.',
};

/**
 * Returns the button that downloads a catalogue again. If the mesh cannot do so by itself, the button asks for the
 * source: the mesh stores no login or query string of an address, and cannot read a computer's folder.
 */
function refreshAction({ name, source, renews }: Pick<CatalogView, 'name' | 'source' | 'renews'>): Action {
  return {
    label: 'Refresh',
    method: 'catalog.add',
    input: { name, source },
    fields: renews === true ? undefined : addCatalog.fields,
    describe: ({ apps }) => ({ message: `${name} is up to date, with ${apps} ${apps === 1 ? 'app' : 'apps'}.` }),
  };
}

export const catalogPanel: Panel = {
  id: 'catalog',
  title: 'Install an app',
  parent: START_PANEL,
  search: 'Find an app',
  async load(request) {
    const { api, item, query } = request;
    if (item !== undefined) return entryPage(request, item);
    const [catalogs, all, removed] = await Promise.all([
      api.call('catalog.list', {}),
      api.call('catalog.search', {}),
      removedAppsTable(api),
    ]);
    const categories = Map.groupBy(all.apps, ({ category }) => category || 'Others');
    const filters = [...categories.keys()].sort();
    const { apps, unfit } = query === '' ? all : await api.call('catalog.search', { query });
    const cards = (categories.get(query) ?? apps).map(({ id, title, tagline }) => ({
      icon: { app: id },
      title,
      note: tagline,
      link: { panel: 'catalog', item: id },
    }));
    const noMatch =
      unfit === 0 ? 'No app matches.' : 'The apps that match need another kind of processor than the nodes have.';
    const rows = catalogs.map(({ name, apps: count, addedAt, source, renews }): Row => ({
      cells: [name, count, time(addedAt), source],
      actions: [
        refreshAction({ name, source, renews }),
        changeAction(api, removeCatalog, { name }, { label: 'Remove', danger: true }),
      ],
    }));
    const table: Block = {
      kind: 'table',
      title: 'Catalogues',
      columns: ['Name', 'Apps', 'Read', 'Source'],
      rows,
      empty: '',
    };
    return [
      { kind: 'toolbar', actions: [pasteAction(api), addCatalog] },
      ...(removed.rows.length > 0 && query === '' ? [removed] : []),
      { kind: 'cards', title: 'Apps to install', cards, filters, empty: catalogs.length === 0 ? NO_CATALOG : noMatch },
      ...(rows.length === 0 ? [] : [table]),
    ];
  },
};

async function entryPage(request: PanelRequest, id: string): Promise<readonly Block[]> {
  const app = await request.api.call('catalog.show', { app: id, timeZone: request.timeZone });
  return [
    {
      kind: 'details',
      title: app.title,
      icon: { app: app.id },
      entries: [
        ['Before you install', app.notes],
        ['About', app.description || app.tagline],
        ['Category', app.category],
        ['Images', { text: app.images.join('\n'), code: true }],
      ],
      actions: [install(request, app)],
    },
  ];
}

function install({ api, timeZone }: PanelRequest, app: AppDetails): Action {
  const look = {
    label: 'Install',
    primary: true,
    form: () => Promise.resolve([{ ...NAME_FIELD, value: app.name }, ...app.variables.map(fieldOf)]),
  };
  return installAction(api, look, async (name, { [NAME_FIELD.name]: _name, ...typed }) => {
    // A default may hold the app's name or a port, and must follow them.
    const chosen = Object.entries(typed).filter(
      ([key, value]) =>
        !app.variables.some((each) => each.name === key && each.kind === 'text' && each.default === value),
    );
    return api.call('catalog.render', { app: app.id, name, timeZone, values: Object.fromEntries(chosen) });
  });
}

function fieldOf({ name, kind, default: preset, suggested, description }: Variable): Field {
  const value = suggested ?? preset;
  const isDefaultPassword = kind === 'password' && value !== '' && suggested === undefined;
  const isNeeded = kind === 'password' || kind === 'folder' || value === '';
  return {
    name,
    label: name,
    value,
    optional: true,
    hint: suggested === undefined ? description : `Generated. If you sign in with it, save it now. ${description}`,
    warning: isDefaultPassword ? 'This is a default password, which anyone can look up. Choose your own.' : undefined,
    advanced: !isNeeded,
  };
}
