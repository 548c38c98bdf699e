/** Sentences about the catalogues of apps. */
import { counted, listing, listOf } from '#agent/platform/contract/answers.ts';
import {
  type Answer,
  type AnswerContext,
  commandFrame,
  frame,
  type NameType,
  type Vocabulary,
} from '#agent/platform/contract/vocabulary.ts';
import type { Listing } from './contract.ts';

const CATALOGUE = 'catalog, catalogue, app store, app catalog, app catalogue';
const INSTALLABLE = `${CATALOGUE}, =i install, =we install, =apps to install, =available to install, =can be installed, installable`;
const ABOUT = 'app, application, available, offer, search, new, other, else, good';
const LISTED: NameType = {
  nouns: 'app, application',
  list: async (api) =>
    (await api.call('catalog.list', {})).length === 0
      ? []
      : (await api.call('catalog.search', {})).apps.map(({ id }) => id),
};

async function found(
  { apps }: { readonly apps: readonly Listing[] },
  _: unknown,
  { api }: AnswerContext,
): Promise<Answer> {
  if (apps.length > 0)
    return {
      text: `${counted(apps.length, 'app')} can be installed: ${listOf(
        apps.map(({ id }) => id),
        6,
      )}.`,
      rows: apps.map(({ id, tagline }) => ({ app: id, about: tagline })),
    };
  const hasCatalogue = (await api.call('catalog.list', {})).length > 0;
  return {
    text: hasCatalogue
      ? 'No catalogue has such an app for these nodes.'
      : 'The mesh has no catalogue; `robonet app catalog add` adds one.',
  };
}

export const vocabulary: Vocabulary = {
  topic: 'the catalogue',
  frames: [
    frame({
      method: 'catalog.list',
      commands: ['app catalog'],
      examples: ['list the catalogues'],
      nouns: ['=catalogs, =catalogues, =app stores, which catalog, which catalogue'],
      also: 'app, added, configured, use',
      isUnspoken: true,
      input: () => ({}),
      answer: (all) => ({
        text: listing(
          'catalogue',
          all.map(({ name, apps }) => `${name} (${counted(apps, 'app')})`),
        ),
      }),
    }),
    frame({
      method: 'catalog.search',
      commands: ['app search'],
      examples: ['search the catalogue [for {query}]'],
      nouns: [INSTALLABLE],
      precedes: true,
      also: ABOUT,
      isUnspoken: true,
      slots: {
        query: {
          type: 'word',
          after: 'for, is, there, have, has, any, install, find, search, about, like, which, what',
        },
      },
      input: ({ query = '' }) => ({ query: query.replace(/s$/, '') }),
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
      input: ({ query }) => ({ query: query.replace(/s$/, '') }),
      answer: found,
    }),
    commandFrame({
      method: 'catalog.render',
      commands: ['app install'],
      examples: ['install the app {app}'],
      verbs: 'install, set up, add, deploy',
      also: `${CATALOGUE}, from, new, mesh`,
      slots: { app: { type: LISTED, isRequired: true } },
      command: ({ app }) => ['app', 'install', app],
    }),
  ],
};
