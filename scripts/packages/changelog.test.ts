import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { debianChangelog, releasesUpTo } from './changelog.ts';

const markdown = `# Changelog

## 1.1.0 (unreleased)

### New

## 1.0.0-rc.1 (2027-03-01)

Adds valves, and a summary that is too long for one line of the changelog of a Debian package.

### Upgrade

## 0.9.0 (2027-02-01)

The first release.
`;

test('the Debian changelog has each dated release with its summary', () => {
  expect(debianChangelog('demo', releasesUpTo(markdown, '1.0.0-rc.1'))).toBe(`demo (1.0.0~rc.1) stable; urgency=medium

  * Adds valves, and a summary that is too long for one line of the changelog of
    a Debian package.

 -- The roboNet authors <robonet@localhost>  Mon, 01 Mar 2027 00:00:00 +0000

demo (0.9.0) stable; urgency=medium

  * The first release.

 -- The roboNet authors <robonet@localhost>  Mon, 01 Feb 2027 00:00:00 +0000
`);
});

test('a version without a dated entry is not packaged', () => {
  expect(() => releasesUpTo(markdown, '1.1.0')).toThrow('Add the heading "## 1.1.0 (YYYY-MM-DD)"');
});

test("CHANGELOG.md has the project's version", () => {
  const read = (name) => readFileSync(new URL(`../../${name}`, import.meta.url), 'utf8');
  const releases = releasesUpTo(read('CHANGELOG.md'), JSON.parse(read('package.json')).version);
  expect(releases.at(-1).version).toBe('0.1.0');
});
