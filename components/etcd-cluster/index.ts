// Pulumi's schema inference reads imports breadth first and stops at the component class. This extra level lets it reach all of
// settings/types first; without it, the types declared there lose their descriptions.
export { EtcdCluster } from "./cluster";
