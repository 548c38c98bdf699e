/** The example plugins that `plugin new` writes. NAME stands for the plugin's name. */
import { API_TYPES } from './api-types.ts';

const hello = {
  'plugin.yaml': `name: NAME
version: 0.1.0
description: Greets somebody
# Tier 3 needs no signature and has no permissions. For permissions, set tier 2 and install with --sign.
tier: 3
main: main.ts
skills:
  NAME: Prints a greeting
# permissions:
#   read: [/var/log]
#   http: [nas.local:8080]
`,
  'main.ts': `import type { Plugin } from './robonet.d.ts';

export default {
  skills: {
    'NAME': ({ args, node }) => \`Hello, \${args[0] ?? 'world'}, from \${node}\`,
  },
} satisfies Plugin;
`,
};

const shell = {
  'plugin.yaml': `name: NAME
version: 0.1.0
description: An executable plugin, which can be written in any language
tier: 3
main: main.sh
skills:
  NAME: Prints its arguments in upper case
queries:
  NAME:
    summary: the kernel of each node
    columns: { kernel: text }
`,
  'main.sh': `#!/bin/sh
# Started for each call as "main.sh skill SKILL ARGS..." or "main.sh query QUERY". A query prints JSON.
case $1 in
  skill) shift 2; echo "$*" | tr a-z A-Z ;;
  query) printf '[{"kernel": "%s"}]\\n' "$(uname -r)" ;;
esac
`,
};

const ds18b20 = {
  'plugin.yaml': `name: NAME
version: 0.1.0
description: Reads DS18B20 temperature sensors on a 1-Wire bus
tier: 2
main: main.ts
queries:
  NAME:
    summary: the temperature of each 1-Wire sensor
    columns: { sensor: text, degrees: celsius }
    metrics: true
permissions:
  # On Raspberry Pi OS, first run: robonet node interfaces NODE --enable 1-wire
  read: [/sys/devices/w1_bus_master1]
`,
  'main.ts': `import type { Context, Plugin, Row } from './robonet.d.ts';

function readSensors({ permissions, listFiles, readFile }: Context): Row[] {
  const rows = permissions.read.flatMap((bus) =>
    listFiles(bus)
      .filter((name) => name.startsWith('28-'))
      .map((sensor) => {
        // The first line ends in YES if the checksum is right. 85000 is the sensor's value after a power loss.
        const reading = /YES\\n.*t=(-?\\d+)/.exec(readFile(\`\${bus}/\${sensor}/w1_slave\`))?.[1];
        return { sensor, degrees: reading === undefined || reading === '85000' ? null : Number(reading) / 1000 };
      }),
  );
  if (rows.length === 0) throw new Error('no sensor is connected');
  return rows;
}

export default { queries: { 'NAME': readSensors } } satisfies Plugin;
`,
};

const httpCheck = {
  'plugin.yaml': `name: NAME
version: 0.1.0
description: Checks that web servers answer
tier: 2
main: main.ts
skills:
  NAME: Checks the given URLs or all listed servers, and fails if one is down
queries:
  NAME:
    summary: whether each web server is up
    columns: { url: text, latency: ms, up: count, result: text }
    metrics: true
permissions:
  # The servers to check.
  http: [localhost:8080]
`,
  'main.ts': `import type { Context, Plugin } from './robonet.d.ts';

async function check({ fetch }: Context, url: string) {
  const startedAt = Date.now();
  try {
    const { status } = await fetch(url);
    return { url, latency: Date.now() - startedAt, up: status < 400 ? 1 : 0, result: \`HTTP \${status}\` };
  } catch (error) {
    return { url, latency: null, up: 0, result: (error as Error).message };
  }
}

function checkAll(context: Context, urls: string[] = []) {
  const listed = context.permissions.http.map((host) => \`\${host.endsWith(':443') ? 'https' : 'http'}://\${host}/\`);
  return Promise.all((urls.length > 0 ? urls : listed).map((url) => check(context, url)));
}

export default {
  queries: { 'NAME': (context) => checkAll(context) },
  skills: {
    async 'NAME'(context) {
      const results = await checkAll(context, context.args);
      const report = results.map(({ url, result }) => \`\${url} \${result}\`).join('\\n');
      if (results.some(({ up }) => up === 0)) throw new Error(report);
      return report;
    },
  },
} satisfies Plugin;
`,
};

const logSummary = {
  'plugin.yaml': `name: NAME
version: 0.1.0
description: Summarises errors and warnings in log files
tier: 2
main: main.ts
skills:
  NAME: Prints the most frequent problems in a file, in standard input (-), or in all logs
queries:
  NAME:
    summary: errors and warnings in each log file
    columns: { file: text, errors: count, warnings: count }
permissions:
  # To read a log that only a group such as adm may read, list the file itself.
  read: [/var/log]
`,
  'main.ts': `import type { Context, Plugin } from './robonet.d.ts';

const ERROR = /\\b(error|failed|fatal)\\b/i;
const WARNING = /\\bwarn(ing)?\\b/i;
const TAIL_CHARACTERS = 64 * 1024;

function recentLines(text: string): string[] {
  return text.slice(-TAIL_CHARACTERS).split('\\n');
}

function readableLogs({ permissions, listFiles, readFile }: Context) {
  const orElse = <Value>(read: () => Value, fallback: Value): Value => {
    try {
      return read();
    } catch {
      return fallback;
    }
  };
  const files = permissions.read.flatMap((path) =>
    orElse(() => listFiles(path).filter((name) => /(\\.log|^syslog|^messages)$/.test(name)).map((name) => \`\${path}/\${name}\`), [path]),
  );
  return [...new Set(files)].flatMap((file) => orElse(() => [{ file, lines: recentLines(readFile(file)) }], []));
}

function summarise(lines: string[]): string {
  const counts = new Map<string, number>();
  for (const line of lines.filter((each) => ERROR.test(each) || WARNING.test(each))) {
    const pattern = line.replace(/\\d+/g, '#').trim().slice(0, 160);
    counts.set(pattern, (counts.get(pattern) ?? 0) + 1);
  }
  const top = [...counts].sort((a, b) => b[1] - a[1]).slice(0, 10);
  return top.map(([pattern, count]) => \`\${String(count).padStart(5)}  \${pattern}\`).join('\\n') || 'No errors or warnings.';
}

export default {
  skills: {
    async 'NAME'(context) {
      const [file] = context.args;
      if (file === undefined) return summarise(readableLogs(context).flatMap(({ lines }) => lines));
      return summarise(recentLines(file === '-' ? await context.input() : context.readFile(file)));
    },
  },
  queries: {
    'NAME': (context) =>
      readableLogs(context).map(({ file, lines }) => ({
        file,
        errors: lines.filter((line) => ERROR.test(line)).length,
        warnings: lines.filter((line) => WARNING.test(line)).length,
      })),
  },
} satisfies Plugin;
`,
};

const TEMPLATES: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  hello,
  shell,
  ds18b20,
  'http-check': httpCheck,
  'log-summary': logSummary,
};

export function templateFiles(template: string, name: string): Readonly<Record<string, string>> {
  const files = Object.fromEntries(
    Object.entries(TEMPLATES[template] ?? hello).map(([file, text]) => [file, text.replaceAll('NAME', name)]),
  );
  return 'main.ts' in files ? { ...files, 'robonet.d.ts': API_TYPES } : files;
}
