import { expect, test } from 'vitest';
import { settingsFileOf, withDockerDefaults } from './container-defaults.ts';

test('added capabilities become defaults, which only root has', () => {
  const spec = { addCapabilities: ['cap_net_admin'], dropCapabilities: ['ALL'] };
  expect(settingsFileOf(spec)).toContain('default_capabilities = ["NET_ADMIN"]\n');
  const options = ['--user=1', '--cap-add=cap_net_admin', '--cap-drop=ALL'];
  expect(withDockerDefaults(options, spec, { volumes: [] })).toEqual(['--user=1']);
});

test('without added capabilities, Podman still drops the others', () =>
  expect(withDockerDefaults(['--cap-drop=ALL'], { dropCapabilities: ['ALL'] }, { volumes: [] })).toHaveLength(1));

test('a read-only container writes only where it has a mount', () => {
  const options = withDockerDefaults([], { readOnly: true }, { volumes: ['/run'] });
  expect(options).toEqual(['--tmpfs=/tmp:ro', '--tmpfs=/var/tmp:ro']);
});
