import { expect, test } from 'vitest';
import { SourceTree } from '../public/compose/source-tree.ts';
import { planFileReturns } from './files.ts';

function planned(folderUses, current) {
  const source = { files: {}, host: 'pi', node: 'a', directory: '/p', folderUses };
  const draft = { name: 'notes', current, effects: [] };
  planFileReturns(draft, {
    source,
    tree: new SourceTree(source),
    app: { files: new Map([['file.ini', '/p/app.ini']]) },
  });
  return { fileNode: draft.fileNode, text: draft.effects.map(({ text }) => text).join() };
}

const ON_NODE = { 'app.ini': { kind: 'file' } };

test('a plan on a node says when edits of a writable file reach the app, and that the file comes back', () => {
  const { fileNode, text } = planned(ON_NODE);
  expect(text).toMatch(/copy of .\/app.ini, so your edits reach it only at the next `app up`.*`app down` puts/);
  expect(fileNode).toBe('a');
});

test('a plan from another computer promises no file back', () => {
  expect(planned({})).toEqual({ fileNode: undefined, text: expect.stringContaining('never reach your file') });
});

test('a later plan still arranges the return, without repeating the notice', () => {
  expect(planned(ON_NODE, { volumes: { 'file.ini': {} } })).toEqual({ fileNode: 'a', text: '' });
});
