/** Names and addresses of the cluster. They exist only in its own network namespace. */
export const NODE_NAME = 'node';
export const NODE_ADDRESS = '10.244.0.1';
export const BRIDGE = 'cni0';
export const POD_NETWORK = '10.244.0.0/16';
export const SERVICE_NETWORK = '10.96.0.0/16';
/** The address of the Service `kubernetes`. */
export const API_SERVICE_ADDRESS = '10.96.0.1';
export const API_URL: string = `https://${NODE_ADDRESS}:6443`;
export const PAUSE_IMAGE = 'docker.io/library/pause:local';
