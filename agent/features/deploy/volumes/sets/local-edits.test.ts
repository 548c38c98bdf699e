import { expect, test } from 'vitest';
import { LocalEdits } from './local-edits.ts';

const record = { holder: 'a', epoch: 1, base: null, version: 'old', volumes: { data: 'replicated', spare: 'local' } };

function edited() {
  const file = { isInUse: false, writeJson: () => undefined };
  const edits = new LocalEdits({ platform: { state: { file: () => file } } }, 'id');
  edits.record(record, { ...record, version: 'new' });
  return { edits, seen: (revision, change = {}) => edits.applyTo({ revision, value: { ...record, ...change } }).value };
}

test('edits count until the local copy of the store has them', () => {
  const { edits, seen } = edited();
  edits.onPublished(edits.lackedBy({ revision: 1, value: record }), 5);
  expect([seen(4).version, seen(5).version]).toEqual(['new', 'old']);
});

test('an edit during a publication stays unpublished', () => {
  const { edits, seen } = edited();
  const sent = edits.lackedBy({ revision: 1, value: record });
  edits.record(record, { ...record, version: 'newer' });
  edits.onPublished(sent, 5);
  expect(seen(5).version).toBe('newer');
});

test('edits undo no takeover, restore or removal', () => {
  const { seen } = edited();
  expect([seen(2, { holder: 'b' }).holder, seen(2, { epoch: 2 }).epoch]).toEqual(['b', 2]);
  expect(seen(2, { volumes: { data: 'replicated' } }).volumes).toEqual({ data: 'replicated' });
});
