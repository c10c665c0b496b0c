/** Parses Kubernetes quantities such as 1Gi, 500m and 2e3. A restore compares the sizes of volumes too, so the code is in its program. */
export { canonicalSize, parseQuantity } from "../../../../backup-restore/contract";
