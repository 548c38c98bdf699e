import { expect, test } from 'vitest';
import { stringify } from 'yaml';
import { editSource } from './edit-source.ts';
import { readSource } from './read-source.ts';
import { readRestricted } from './restricted-edit.ts';

const privateFiles = {
  '.env': 'PASSWORD=quince1\nPORT=8080\nFOLDER=site\nLABELS=labels\nODD=a$quince2',
  'keys/token': 'quince3==',
  'keys/other.yaml': 'services: {web: {image: quince4}}',
};
const web = {
  image: 'web',
  ports: ['${PORT}:80'],
  volumes: ['./${FOLDER}:/site:ro'],
  label_file: '${LABELS}',
  environment: { PASSWORD: '${PASSWORD}' },
};
const fileWith = (service, top?) => ({
  'compose.yaml': stringify({ ...top, services: { web: { ...web, ...service } } }),
});
const base = { files: { ...fileWith({}), ...privateFiles, 'site/index.html': '', labels: '' } };

function read(files, variables = {}) {
  const edit = {
    base,
    privateFiles: Object.keys(privateFiles),
    editedFiles: Object.keys(files),
    editedVariables: Object.keys(variables),
  };
  const reading = readRestricted(edit, editSource(base, files, variables), (source) => readSource('shop', source, []));
  expect(JSON.stringify([reading.findings, reading.app?.spec])).not.toContain('quince');
  return reading;
}

test.each([
  ['a path', fileWith({ working_dir: '/${PASSWORD}' })],
  ['an image', fileWith({ image: 'web:${UNSET:-$PASSWORD}' })],
  ['an invalid value', fileWith({ restart: '$$$PASSWORD' })],
  ["a variable's name", fileWith({ environment: ['${PASSWORD}=1'] })],
  ['the message of a required variable', fileWith({ environment: { A: '${UNSET:?$PASSWORD}' } })],
  ['an alias', { 'compose.yaml': 'services: {web: {environment: {A: &a $PASSWORD}, image: *a}}' }],
  ['labels', fileWith({ label_file: '.env' })],
  ['an environment file', fileWith({ env_file: 'keys/token' })],
  ['an included file', fileWith({}, { include: ['keys/other.yaml'] })],
  ['a read-only mount', fileWith({ volumes: ['.:/all:ro'] })],
  ['a volume', fileWith({ volumes: ['./keys:/keys'] })],
  ['a config', fileWith({ configs: ['a'] }, { configs: { a: { file: '.env' } } })],
  ['a new override file', { 'compose.override.yaml': 'services: {web: {image: $PASSWORD}}' }],
  ["a mount's variable", {}, { FOLDER: 'keys' }],
  ["a label file's variable", {}, { LABELS: '.env' }],
  ['another Compose file', {}, { COMPOSE_FILE: 'keys/other.yaml' }],
])('refuses to show a private value through %s', (_, files, variables = {}) => {
  const { app, findings } = read(files, variables);
  expect(app).toBeUndefined();
  expect(findings.errors[0].text).toContain('admin');
});

test('accepts everyday edits, and explains their mistakes', () => {
  const edited = { image: 'web:2', ports: ['81:81', '${PORT}:80'], environment: ['A=b', 'URL=db://${PASSWORD}'] };
  expect(read(fileWith(edited), { PORT: '90' }).app.privateValues.get('URL')).toBe('db://quince1');
  expect(read(fileWith({ restrat: 'always' })).findings.errors[0].text).toContain('restrat');
});
