/** The files that make a folder a project. Using these names loads no parser. */
export const FILE_NAMES = ['compose.yaml', 'compose.yml', 'docker-compose.yml', 'docker-compose.yaml'];
/** A balena project with one container needs no Compose file. */
export const TEMPLATE_NAME = 'Dockerfile.template';
