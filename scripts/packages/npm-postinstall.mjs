/** Makes the package's executables for this system its commands, which then start faster, and under sudo need no Node. */
import { existsSync, renameSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

for (const name of ['robonet', 'provision']) {
  const command = fileURLToPath(new URL(`../../dist/npm/${name}`, import.meta.url));
  const executable = `${command}-${process.platform}-${process.arch}`;
  if (existsSync(executable)) renameSync(executable, command);
}
