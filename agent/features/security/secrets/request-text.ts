import { envelope } from './public/schemas.ts';
import { listOf } from '#agent/platform/contract/answers.ts';
import { change, loss, onDelete, onPut, type WriteRule } from '#agent/platform/contract/request-text.ts';

export const rules: readonly WriteRule[] = [
  onPut('approved/', envelope, (name, { readers }, { current, nameOf }) => {
    const text = `set the secret ${name} for ${listOf(
      readers.map(({ aid }) => nameOf(aid)),
      Infinity,
    )}`;
    return [current(`approved/${name}`) === undefined ? change(text) : loss(`${text}, replacing its value`)];
  }),
  onDelete('approved/', (name) => [loss(`revoke the secret ${name}`)]),
  onDelete(
    'nodes/',
    (uses, { after }) => {
      const name = /^[^/]+\/([^/]+)\/$/.exec(uses)?.[1];
      const isRevoked = name !== undefined && after(`approved/${name}`) === undefined;
      return isRevoked ? [] : undefined;
    },
    'delete-prefix',
  ),
];
