import path from 'node:path';

/** The root of this clone. */
export const CLONE: string = path.resolve(import.meta.dirname, '../../../../..');

/** Programs, cached images and the state of clusters. All clones of a machine share it. */
export const HOME: string = path.resolve(process.env['OKAPI_K8S_HOME'] || '/var/tmp/okapi-k8s');

/** The conda environment with Kubernetes. */
export const TOOLS: string = `${HOME}/tools`;

/** Where Debian installs the network plugins. */
export const CNI_PLUGINS = '/usr/lib/cni';
