/** The programs of the node and their configuration. They run in the folder of the cluster. */
import { CNI_PLUGINS } from '../host/folders.ts';
import { BRIDGE, NODE_ADDRESS, PAUSE_IMAGE, POD_NETWORK, SERVICE_NETWORK } from './addresses.ts';

export type Component = {
  readonly program: string;
  readonly flags: Readonly<Record<string, string | number | boolean>>;
  /** Configuration files by their names; an object is written as JSON. */
  readonly files?: Readonly<Record<string, string | object>>;
};

const ETCD_URL = 'http://127.0.0.1:2379';
const CONTROLLER = { kubeconfig: 'kubeconfig', 'leader-elect': false, 'secure-port': 0 };

/** Returns the components that start first. */
export function servers(folder: string): readonly Component[] {
  const etcd = {
    // In memory, so that it does not compete with the ensemble for the disk.
    'data-dir': '/run/etcd',
    'listen-client-urls': ETCD_URL,
    'advertise-client-urls': ETCD_URL,
  };
  const api = {
    'etcd-servers': ETCD_URL,
    'advertise-address': NODE_ADDRESS,
    'service-cluster-ip-range': SERVICE_NETWORK,
    // Pod Security admission is on by default.
    'authorization-mode': 'RBAC',
    'token-auth-file': 'tokens.csv',
    'tls-cert-file': 'api.pem',
    'tls-private-key-file': 'api.pem',
    'kubelet-client-certificate': 'api.pem',
    'kubelet-client-key': 'api.pem',
    'kubelet-preferred-address-types': 'InternalIP',
    'service-account-issuer': 'https://kubernetes.default.svc.cluster.local',
    'service-account-key-file': 'accounts.pem',
    'service-account-signing-key-file': 'accounts.pem',
  };
  return [
    { program: 'etcd', flags: etcd },
    { program: 'kube-apiserver', flags: api },
    containerd(folder),
  ];
}

/** Returns the components that need the API server. */
export function apiClients(folder: string): readonly Component[] {
  const manager = {
    ...CONTROLLER,
    'root-ca-file': 'ca.pem',
    'service-account-private-key-file': 'accounts.pem',
    'flex-volume-plugin-dir': '/var/lib/volume-plugins',
  };
  const proxy = {
    kubeconfig: 'kubeconfig',
    'proxy-mode': 'iptables',
    'cluster-cidr': POD_NETWORK,
    'oom-score-adj': 0,
    // The size of the conntrack table is a setting of the whole machine.
    'conntrack-max-per-core': 0,
  };
  return [
    { program: 'kube-controller-manager', flags: manager },
    { program: 'kube-scheduler', flags: CONTROLLER },
    kubelet(folder),
    { program: 'kube-proxy', flags: proxy },
    coreDns(),
  ];
}

function containerd(folder: string): Component {
  const config = `version = 2
disabled_plugins = [
  "io.containerd.internal.v1.opt",
  "io.containerd.snapshotter.v1.aufs",
]
[grpc]
address = "${folder}/containerd.sock"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "${PAUSE_IMAGE}"
# A lower score needs CAP_SYS_RESOURCE, and an AppArmor profile would stay in the kernel.
restrict_oom_score_adj = true
disable_apparmor = true
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "${CNI_PLUGINS}"
conf_dir = "${folder}/cni"
`;
  // host-local hands out the addresses in turn, so a new pod never has that of its predecessor.
  const ipam = { type: 'host-local', subnet: POD_NETWORK, routes: [{ dst: '0.0.0.0/0' }] };
  const bridge = { type: 'bridge', bridge: BRIDGE, isGateway: true, hairpinMode: true, ipam };
  return {
    program: 'containerd',
    flags: { config: 'containerd.toml' },
    files: {
      'containerd.toml': config,
      'cni/pods.conflist': { cniVersion: '0.4.0', name: 'pods', plugins: [bridge] },
    },
  };
}

function kubelet(folder: string): Component {
  const config = {
    apiVersion: 'kubelet.config.k8s.io/v1beta1',
    kind: 'KubeletConfiguration',
    containerRuntimeEndpoint: `unix://${folder}/containerd.sock`,
    authentication: { x509: { clientCAFile: 'ca.pem' }, webhook: { enabled: false } },
    authorization: { mode: 'AlwaysAllow' },
    clusterDNS: [NODE_ADDRESS],
    clusterDomain: 'cluster.local',
    resolvConf: '',
    protectKernelDefaults: true,
    failSwapOn: false,
    oomScoreAdj: 0,
    volumePluginDir: '/var/lib/volume-plugins',
    // The disk is shared with the machine, and a deleted image cannot be pulled again.
    imageGCHighThresholdPercent: 100,
    evictionHard: { 'nodefs.available': '0%', 'imagefs.available': '0%' },
    containerLogMaxSize: '200Mi',
  };
  return {
    program: 'kubelet',
    flags: { config: 'kubelet.json', kubeconfig: 'kubeconfig', 'node-ip': NODE_ADDRESS },
    files: { 'kubelet.json': config },
  };
}

/**
 * As kubeadm has long configured it: an address, and the absence of one, is cached for 30 s. The
 * second server stands for the DNS outside of the cluster, and knows no name.
 */
function coreDns(): Component {
  const Corefile = `.:53 {
  errors
  kubernetes cluster.local in-addr.arpa ip6.arpa {
    kubeconfig kubeconfig test
    pods insecure
    fallthrough in-addr.arpa ip6.arpa
    ttl 30
  }
  forward . 127.0.0.1:5353
  cache 30
  loadbalance
}
.:5353 {
  template ANY ANY {
    rcode NXDOMAIN
  }
}
`;
  return { program: 'coredns', flags: { conf: 'Corefile' }, files: { Corefile } };
}
