import { expect, test } from 'vitest';
import { isSummaryOf, linesOf, summaryOf } from './manifest-text.ts';

const file = (path) => ({ path, restart: ['cron'] });

test('a summary fits its own manifest wherever it is cut, and no other', () => {
  for (let length = 300; length < 420; length += 1) {
    const changes = { packages: ['htop'], files: [`/${'a'.repeat(length)}`, '/etc/b c', '/etc/d'].map(file) };
    const known = changes.files.map(({ path }, index) => ({ path, exists: index === 1 }));
    const summary = summaryOf(linesOf(changes, known));
    expect(isSummaryOf(summary, changes), summary).toBe(true);
    expect(isSummaryOf(summary, { ...changes, packages: ['htop', 'telnetd'] })).toBe(false);
  }
});

test.each(['install htop', 'install htop; …'])('the short summary "%s" cannot leave out a file', (summary) => {
  expect(isSummaryOf(summary, { packages: ['htop'], files: [file('/etc/sudoers')] })).toBe(false);
});
