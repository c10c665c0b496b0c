/** The public API of the npm package: the component, and the stack's program around it. */
export * from "../components";
export { etcdStack, type EtcdStack, type EtcdStackOutputs, type EtcdStackSettings } from "./program";
