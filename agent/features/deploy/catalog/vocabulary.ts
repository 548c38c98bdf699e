/** The plain-language questions and requests about the catalogues of apps. */
import { counted, listing, listOf, withLead } from '#agent/platform/contract/answers.ts';
import {
  type Answer,
  type AnswerContext,
  commandFrame,
  frame,
  type NameType,
  optionWords,
  restatedFrame,
  type Vocabulary,
} from '#agent/platform/contract/vocabulary.ts';
import type { CatalogView, Listing } from './contract.ts';

const CATALOGUE = 'catalog, catalogue, app store, app catalog, app catalogue';
const INSTALLABLE = `${CATALOGUE}, =can i install, =could i install, =should i install, =can we install, =could we install, =i can install, =i could install, =else could i run, =else can i run, =apps to install, =available to install, =can be installed, installable`;
const ABOUT = 'app, application, available, offer, search, new, other, else, good';
const REFRESH = 'refresh, update, renew, reload, sync';
const INSTALL = 'install, set up, add, deploy';
/** The shortest word that is searched for on its own. A shorter word occurs inside too many other words. */
const PARTIAL_WORD_LENGTH_MIN = 4;
const NAMED_MAX = 6;

/** The names of the catalogues' apps that are not installed. */
const LISTED: NameType = {
  nouns: 'app, application',
  list: async (api) => {
    if ((await api.call('catalog.list', {})).length === 0) return [];
    const hasServices = (await api.call('status.features', {})).includes('services');
    const installed = hasServices ? await api.call('services.list', {}) : [];
    const { apps } = await api.call('catalog.search', {});
    return apps.map(({ id }) => id).filter((id) => installed.every(({ name }) => name !== id));
  },
};
const ADDED: NameType = {
  nouns: CATALOGUE,
  list: async (api) => (await api.call('catalog.list', {})).map(({ name }) => name),
};
/**
 * The URLs of the catalogues that are already added. No other URL is accepted, so that a plain-language request cannot
 * choose where apps come from.
 */
const SOURCE: NameType = {
  nouns: 'url',
  list: async (api) => (await downloadable(api)).map(({ source }) => source),
  isExact: true,
};
const app = { type: LISTED, isRequired: true } as const;

async function downloadable(api: AnswerContext['api']): Promise<readonly CatalogView[]> {
  return (await api.call('catalog.list', {})).filter(({ source }) => /^https?:/i.test(source));
}

/**
 * Returns the query's words without filler words and endings. The search matches parts of words, so the stem "block"
 * finds both "blocker" and "blocking".
 */
function stemsOf(query = ''): readonly string[] {
  return query
    .split(' ')
    .filter((word) => !/^(?:an?|the|my|our|of|for|to|and|with|in|on|all|some|keep|host|i|can|use)$/.test(word))
    .map((word) => word.replace(/(?<=\w{4})(?:ing|ers?)$|(?<=\w\w)s$/, ''));
}

/** True if each word of `purpose` begins a word of the app's tagline. This is stricter than the search. */
function isDescribedAs({ tagline }: Listing, purpose: string): boolean {
  const words = tagline.toLowerCase().split(/\W+/);
  const stems = stemsOf(purpose);
  return stems.length > 0 && stems.every((stem) => words.some((word) => word.startsWith(stem)));
}

function offer(apps: readonly Listing[]): Answer {
  const names = apps.map(({ id }) => id);
  return {
    text: `${counted(apps.length, 'app')} can be installed: ${listOf(names, NAMED_MAX)}.`,
    rows: apps.map(({ id, tagline }) => ({ app: id, about: tagline })),
  };
}

async function found(
  { apps }: { readonly apps: readonly Listing[] },
  { query }: { readonly query: string | undefined },
  { api }: AnswerContext,
): Promise<Answer> {
  if (apps.length > 0) return offer(apps);
  if ((await api.call('catalog.list', {})).length === 0)
    return { text: 'The mesh has no catalogue; `robonet app catalog add` adds one.' };
  const words = stemsOf(query).filter(({ length }) => length >= PARTIAL_WORD_LENGTH_MIN);
  const searches = await Promise.all(
    words.map(async (word) => ({ word, ...(await api.call('catalog.search', { query: word })) })),
  );
  const [rarest] = searches.filter((search) => search.apps.length > 0).sort((a, b) => a.apps.length - b.apps.length);
  return rarest === undefined
    ? { text: 'No catalogue has such an app for these nodes.' }
    : withLead(offer(rarest.apps), `No app matches all the words, so this is for "${rarest.word}" alone.`);
}

export const vocabulary: Vocabulary = {
  topic: 'the catalogue',
  frames: [
    frame({
      method: 'catalog.list',
      commands: ['app catalog'],
      examples: ['list the catalogues'],
      nouns: ['=catalogs, =catalogues, =app stores, which catalog, which catalogue'],
      also: 'app, added, configured, use, using, set up',
      answer: (all) => ({
        text: listing(
          'catalogue',
          all.map(({ name, apps }) => `${name} (${counted(apps, 'app')})`),
        ),
      }),
    }),
    restatedFrame({
      method: 'catalog.add',
      commands: ['app catalog add'],
      examples: [
        'refresh the catalogue [{name}]',
        '(refresh|update|reload) the ([app] (catalogue|catalogues)|app store|{name} catalogue)',
      ],
      verbs: REFRESH,
      nouns: [`${CATALOGUE}, list of apps, app list`],
      also: 'all, app',
      isSpoken: true,
      slots: { name: { type: ADDED } },
      restate: (said) => ({
        sentences: async (api) => {
          const steps = (await downloadable(api))
            .filter(({ name }) => name === (said.name ?? name))
            .map(({ name, source }) => `refresh the catalogue ${name} from ${source}`);
          return steps.length === 0 ? [] : [steps.join(' and then ')];
        },
        ifNone: 'only a catalogue that was added by its URL can be refreshed. Add any other again',
      }),
    }),
    frame({
      method: 'catalog.add',
      commands: ['app catalog add'],
      examples: ['refresh the catalogue {name} from {source}'],
      verbs: 'refresh',
      nouns: [CATALOGUE],
      also: 'from',
      isUnspoken: true,
      slots: { name: { type: ADDED, isRequired: true }, source: { type: SOURCE, isRequired: true } },
      input: ({ name, source }) => ({ name, source }),
      answer: ({ name, apps }) => ({ text: `The catalogue ${name} is up to date, with ${counted(apps, 'app')}.` }),
    }),
    frame({
      method: 'catalog.search',
      commands: ['app search'],
      examples: ['search the catalogue [for {query}]', '(what|which) apps can i install'],
      nouns: [INSTALLABLE],
      precedes: true,
      also: ABOUT,
      slots: {
        query: {
          type: 'word',
          after: 'for, is, there, have, has, any, install, find, search, about, like, which, what',
        },
      },
      input: ({ query }) => ({ query: stemsOf(query).join(' ') }),
      answer: found,
    }),
    frame({
      method: 'catalog.search',
      commands: ['app search'],
      examples: ['find an app for {query}'],
      nouns: ['=app, =apps', 'find, search, is there, are there, recommend, suggest, look for'],
      also: `${ABOUT}, ${INSTALLABLE}`,
      isUnspoken: true,
      slots: {
        query: {
          type: 'word',
          isRequired: true,
          after: 'app for, app like, find, find me, search for, look for, recommend, suggest',
        },
      },
      input: ({ query }) => ({ query: stemsOf(query).join(' ') }),
      answer: found,
    }),
    commandFrame({
      method: 'catalog.render',
      commands: ['app install'],
      examples: ['install the app {app} [on {node}]'],
      verbs: INSTALL,
      also: `${CATALOGUE}, from, new, mesh, cluster, somewhere, here, server`,
      slots: { app, node: { type: 'node', after: 'on, onto, to' } },
      page: ({ app }) => ({ panel: 'catalog', item: app }),
      command: ({ app, node }) => ['app', 'install', app, ...optionWords('--on', node)],
    }),
    restatedFrame({
      method: 'services.apply',
      commands: ['app install'],
      examples: ['install the app for {purpose} [on {node}]'],
      verbs: 'install',
      nouns: ['=app'],
      isUnspoken: true,
      slots: { purpose: { type: 'word', isRequired: true, after: 'app for' }, node: { type: 'node', after: 'on' } },
      restate: ({ purpose, node }) => ({
        sentences: async (api) =>
          (await api.call('catalog.search', { query: stemsOf(purpose).join(' ') })).apps
            .filter((one) => isDescribedAs(one, purpose))
            .map(({ id }) => ['install the app', id, ...optionWords('on', node)].join(' ')),
        ifNone: `no catalogue describes an app as "${purpose}"; \`robonet app search\` lists their apps`,
      }),
    }),
    frame({
      method: 'catalog.search',
      commands: ['app search'],
      examples: ['describe the app {app}'],
      nouns: [
        '=installed, =set up, available, describe, about, =what is, =what does, =i have, =we have, =i got, =we got, =you have, offer, search for, look for, find, run, work, up, where, status',
      ],
      precedes: true,
      also: 'tell me more, know more, good, used',
      isUnspoken: true,
      slots: { app },
      input: ({ app }) => ({ query: app }),
      answer: ({ apps }, { app }) => ({
        text: `No app called ${app} is installed. The catalogue has it (${apps.find(({ id }) => id === app)?.tagline ?? ''}); say "install ${app}".`,
      }),
    }),
  ],
};
