/** Builds the manual with mdBook, whose search needs no server. */
import { execFileSync } from 'node:child_process';
import { cpSync, globSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { condaProgram } from '#scripts/toolchain/conda.ts';
import { summaryOf, withSiteLinks } from './book.ts';

const SOURCES = ['README.md', 'CHANGELOG.md', 'CONTRIBUTING.md', 'docs', 'images/README.md'];

/** Builds the manual into `out`, an absolute path, and replaces everything there. */
export function buildManual(root: string, out: string): void {
  const mdbook = condaProgram('mdbook=0.5', 'mdbook');
  const book = mkdtempSync(join(tmpdir(), 'robonet-manual-'));
  const at = (path: string): string => join(book, 'src', path);
  try {
    cpSync(join(import.meta.dirname, 'book.toml'), join(book, 'book.toml'));
    for (const source of SOURCES) cpSync(join(root, source), at(source), { recursive: true });
    const files = new Set(globSync('**/*', { cwd: at('.') }).filter((path) => statSync(at(path)).isFile()));
    const pages = new Map(
      [...files].filter((path) => path.endsWith('.md')).map((path) => [path, readFileSync(at(path), 'utf8')]),
    );
    for (const [path, text] of pages) writeFileSync(at(path), withSiteLinks(path, text, files));
    writeFileSync(at('SUMMARY.md'), summaryOf(pages));
    execFileSync(mdbook, ['build', '--dest-dir', out, book], { stdio: ['ignore', 2, 2] });
  } finally {
    rmSync(book, { recursive: true });
  }
}
