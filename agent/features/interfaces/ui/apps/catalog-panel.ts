/** Searching the catalogues, and installing from them. */
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import type { AppDetails, CatalogView, Rendered, Variable } from '#agent/features/deploy/catalog/contract.ts';
import { removeCatalog } from '#agent/features/deploy/catalog/public/changes.ts';
import type { Action, Block, Field, Panel, PanelRequest, Row, Values } from '#agent/platform/contract/panel.ts';
import { START_PANEL } from '../panels/protocol.ts';
import { time } from '../panels/shared.ts';
import { installAction, NAME_FIELD, pasteAction } from './changes.ts';
import { removedApps, removedAppsTable } from './removed.ts';

const NO_CATALOG = 'This mesh has no catalogue yet. An admin can add one in the CasaOS format.';

const addCatalog: Action<'catalog.add'> = {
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
  describe: ({ name }) => ({ message: `The catalogue ${name} is added.` }),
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
    confirm: renews === true ? undefined : `This replaces the apps of ${name}, which came from ${source}.`,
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
  const { api, timeZone } = request;
  const [app, removedOnes] = await Promise.all([api.call('catalog.show', { app: id, timeZone }), removedApps(api)]);
  const removed = removedOnes.find(({ name }) => name === app.name);
  const reinstall = `Reinstall brings ${app.name} back as it was, with its settings, its passwords and any kept data.`;
  return [
    {
      kind: 'details',
      title: app.title,
      icon: { app: app.id },
      entries: [
        ['Installed before', removed === undefined ? null : reinstall],
        ['Before you install', app.notes],
        ['About', app.description || app.tagline],
        ['Category', app.category],
        ['Images', { text: app.images.join('\n'), code: true }],
      ],
      actions:
        removed === undefined
          ? [{ ...install(request, app, false), primary: true }]
          : [{ ...removed.reinstall, primary: true }, install(request, app, true)],
    },
  ];
}

function install(request: PanelRequest, app: AppDetails, wasRemoved: boolean): Action {
  const hint = wasRemoved
    ? `Only for a new installation. If the data of ${app.name} is kept, it keeps its old password.`
    : 'Generated. If you sign in with it, save it now.';
  const fields = [{ ...NAME_FIELD, value: app.name }, ...app.variables.map((each) => fieldOf(each, hint))];
  const look = { label: 'Install', form: () => Promise.resolve(fields) };
  return installAction(request.api, look, (name, { [NAME_FIELD.name]: _name, ...typed }) =>
    render(request, app, name, typed),
  );
}

/** Returns the app's files for the values of its form. Kept data overrules the passwords that the form has proposed. */
async function render(
  { api, timeZone }: PanelRequest,
  { id, variables }: AppDetails,
  name: string,
  typed: Values,
): Promise<Rendered> {
  const renderWithout = (omitted: readonly Variable[]): Promise<Rendered> => {
    const values = Object.entries(typed).filter(([key]) => !omitted.some((each) => each.name === key));
    return api.call('catalog.render', { app: id, name, timeZone, values: Object.fromEntries(values) });
  };
  const untouched = variables.filter((each) => typed[each.name] === each.default);
  const proposed = variables.filter(({ suggested }) => suggested !== undefined);
  // A default may hold the app's name or a port, and must follow them.
  const defaults = untouched.filter(({ kind }) => kind === 'text');
  if (proposed.length === 0) return renderWithout(defaults);
  const reused = await renderWithout([
    ...defaults,
    ...proposed,
    ...untouched.filter(({ kind }) => kind === 'password'),
  ]);
  // The agent generates the missing passwords, unless kept data needs its old ones.
  const hasKeptData = Object.keys(reused.generated ?? {}).length === 0;
  if (!hasKeptData) return renderWithout(defaults);
  return { ...reused, warnings: [...reused.warnings, 'It keeps those passwords. The ones in the form are not used.'] };
}

function fieldOf({ name, kind, default: preset, suggested, description }: Variable, hintIfGenerated: string): Field {
  const value = suggested ?? preset;
  const isDefaultPassword = kind === 'password' && value !== '' && suggested === undefined;
  const isNeeded = kind === 'password' || kind === 'folder' || value === '';
  return {
    name,
    label: name,
    value,
    optional: true,
    hint: suggested === undefined ? description : `${hintIfGenerated} ${description}`,
    warning: isDefaultPassword ? 'This is a default password, which anyone can look up. Choose your own.' : undefined,
    advanced: !isNeeded,
  };
}
