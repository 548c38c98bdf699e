import { expect, test } from 'vitest';
import { summaryOf, withSiteLinks } from './book.ts';

test("the contents follow the README's topics, and list every page once", () => {
  const pages = new Map([
    [
      'README.md',
      '# Home\n## Documentation\n| Topic | Guides |\n| Data | [b](docs/guides/b.md#x), [b](docs/guides/b.md) |',
    ],
    ['docs/guides/a.md', '# Apps'],
    ['docs/guides/b.md', '# Backups'],
  ]);
  expect(summaryOf(pages).split(/\n+/).slice(1, -1)).toEqual([
    '[roboNet](README.md)',
    '# Data',
    '- [Backups](docs/guides/b.md)',
    '# More guides',
    '- [Apps](docs/guides/a.md)',
  ]);
});

test('only links that leave the site become text', () => {
  const convert = (text) => withSiteLinks('docs/a.md', text, new Set(['docs/b.md']));
  const kept = '[b](b.md#x) [here](#y) [web](https://example.org) `a[0](1)`\n```\nb[0](1)\n```';
  expect(convert(kept)).toBe(kept);
  expect(convert('[the log](../mesh/log.ts), [`log.ts`](../mesh/log.ts)')).toBe(
    'the log (`mesh/log.ts`), `mesh/log.ts`',
  );
});
