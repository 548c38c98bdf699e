import { expect, test } from 'vitest';
import { select } from '../contents/selection.ts';
import { includeOfSchedule, undecidedOfRun } from '../public/migrations.ts';
import { stateOfImages, stateOfPath, withWords } from './contents.ts';

const USUAL = { path: '/srv/films', isWritable: true, isOnOneNode: true, isRemote: false, isHeld: false };

test.each([
  [{}, [], [], undefined],
  [{ isRemote: true }, [], [], 'remote'],
  [{ isRemote: true }, ['/srv'], [], 'included'],
  [{ isRemote: true }, ['/srv/film'], [], 'remote'],
  [{ isHeld: true }, [], [], 'included'],
  [{ isHeld: true }, ['host-paths'], ['/srv/films'], 'excluded'],
  [{}, [], ['/srv/films/cache'], undefined],
  [{ isWritable: false }, [], [], 'read-only'],
  [{ isWritable: false }, ['host-paths'], [], 'included'],
  [{ isOnOneNode: false }, ['host-paths'], [], 'spread'],
  [{}, ['none'], [], 'declined'],
])('a host path with %j, --include %j and --exclude %j is %s', (facts, include, excludes, state) => {
  expect(stateOfPath({ ...USUAL, ...facts }, { include, excludes })).toBe(state);
});

test.each([
  [undefined, 'lacking', 'lacking'],
  [[], 'declined', 'declined'],
  [['images'], 'lacking', 'included'],
  [['host-paths'], 'included', 'lacking'],
])('a schedule of release 0.6 with the parts %j has its host paths %s and its images %s', (parts, path, images) => {
  const include = includeOfSchedule({ parts });
  expect([stateOfPath(USUAL, { include, excludes: [] }), stateOfImages(include)]).toEqual([path, images]);
});

test('the last run of release 0.6 shows the host paths that it lacks', () => {
  const omitted = ['/srv/films of player (add --include host-paths)', 'pulled images (add --include images)'];
  expect(undecidedOfRun({ omitted }).map(({ word }) => word)).toEqual(['/srv/films']);
});

test('--include adds to the earlier words, unless it has none', () => {
  expect(withWords(['/a'], ['/b'])).toEqual(['/a', '/b']);
  expect(withWords(['/a'], ['none', 'images'])).toEqual(['images', 'none']);
});

test.each([
  [[], ['used', 'pushed']],
  [['images'], ['used', 'unused', 'pushed']],
])('with --include %j, a backup holds the images %j', (words, expected) => {
  const item = (kind, name, more) => ({ kind, name, needs: [], omitted: [], blobs: [], ...more });
  const image = (name) => item('image', name, { value: { isPushed: name === 'pushed' }, blobs: [{ id: name }] });
  const listed = [item('service', 'wiki', { needs: ['image used'] }), ...['used', 'unused', 'pushed'].map(image)];
  const { items } = select(listed, { hostPaths: [] }, words);
  expect(items.flatMap(({ blobs }) => blobs.map(({ id }) => id))).toEqual(expected);
});
