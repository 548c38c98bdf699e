/** The project's configuration for a sandbox: each project of unit tests also loads `setup.ts`. */
import { resolve } from 'node:path';
import { defineConfig, type TestProjectInlineConfiguration } from 'vitest/config';
import base from '../../vitest.config.ts';

const root = resolve(import.meta.dirname, '../..');
const maxWorkers = Number(process.env['ROBONET_MUTATE_WORKERS']);

const projects = ((base.test?.projects ?? []) as TestProjectInlineConfiguration[])
  .filter(({ test }) => typeof test?.name === 'string' && test.name.startsWith('unit'))
  .map(({ test }) => ({
    root,
    test: { ...test, maxWorkers, setupFiles: [test?.setupFiles ?? [], 'scripts/mutate/setup.ts'].flat() },
  }));

export default defineConfig({ root, test: { ...base.test, projects } });
