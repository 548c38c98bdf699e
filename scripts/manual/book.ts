/** Turns the Markdown pages into mdBook's source. Paths stay as in the repository, so that relative links hold. */
import { dirname, join } from 'node:path';
import type { SourceTree } from '#scripts/tidy/source-tree.ts';

const HOME = 'README.md';
const CODE_OR_LINK = /```[^]*?```|`[^`\n]*`|\[([^[\]]*)\]\(([^)\s]+)\)/g;
/**
 * The parts of the table of contents, each with a pattern for its pages. A page belongs to the first part that matches.
 */
const PARTS: readonly (readonly [title: string, paths: RegExp])[] = [
  ['More guides', /^docs\/guides\//],
  ['Reference', /^docs\/reference\//],
  ['Protocols', /^docs\/internals\/protocols\//],
  ['Decisions', /^docs\/internals\/decisions\//],
  ['Internals', /./],
];

/** The table of contents: the topics of the README's last table, then all other pages. */
export function summaryOf(pages: SourceTree): string {
  const unlisted = new Set(pages.keys());
  unlisted.delete(HOME);
  const part = (title: string, paths: readonly string[]): string => {
    const items = paths
      .filter((path) => unlisted.delete(path))
      .map((path) => `- [${/^# (.+)/m.exec(pages.get(path) ?? '')?.[1] ?? path}](${path})\n`);
    return items.length === 0 ? '' : `\n# ${title}\n\n${items.join('')}`;
  };
  const [, table = ''] = (pages.get(HOME) ?? '').split('\n## Documentation\n');
  const topics = Array.from(table.matchAll(/^\| (.+?) \|(.+)/gm), ([, title = '', links = '']) =>
    part(title, links.match(/(?<=\]\()[^)#]+/g) ?? []),
  );
  const others = PARTS.map(([title, paths]) =>
    part(title, [...unlisted].filter((path) => paths.test(path)).toSorted()),
  );
  return [`# Summary\n\n[roboNet](${HOME})\n`, ...topics, ...others].join('');
}

/**
 * Returns a page's text with each link to a file that the site lacks, such as a source file, replaced by its label and
 * path.
 */
export function withSiteLinks(path: string, text: string, files: ReadonlySet<string>): string {
  return text.replaceAll(CODE_OR_LINK, (whole: string, label: string | undefined, link: string | undefined) => {
    if (label === undefined || link === undefined || /^(?:#|\w+:)/.test(link)) return whole;
    const target = join(dirname(path), link.replace(/#.*/, ''));
    if (files.has(target)) return whole;
    return target.endsWith(label.replaceAll('`', '')) ? `\`${target}\`` : `${label} (\`${target}\`)`;
  });
}
