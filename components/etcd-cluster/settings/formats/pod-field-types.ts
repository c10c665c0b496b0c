/**
 * The types of a PodSpec's fields at any depth, by name. `parent.field` takes precedence over `field`. Quantities are not listed,
 * because they may be numbers or strings. tests/scripts/objects.test.ts compares the lists with the API server's schema.
 */

const names = (text: string): Set<string> => new Set(text.trim().split(/\s+/));

/** A port may be a name too, but never one that consists of digits. */
export const INTEGERS = names(`
    activeDeadlineSeconds containerPort defaultMode defaultUser deletionGracePeriodSeconds expirationSeconds
    failureThreshold fsGroup generation hostPort initialDelaySeconds lun maxExpirationSeconds maxSkew minDomains mode
    partition periodSeconds port priority runAsGroup runAsUser seconds successThreshold supplementalGroups
    terminationGracePeriodSeconds timeoutSeconds tolerationSeconds user weight exitCodes.values`);

export const BOOLEANS = names(`
    allowPrivilegeEscalation automountServiceAccountToken blockOwnerDeletion chapAuthDiscovery chapAuthSession
    controller enableServiceLinks hostIPC hostNetwork hostPID hostProcess hostUsers optional privileged readOnly
    readOnlyRootFilesystem runAsNonRoot setHostnameAsFQDN shareProcessNamespace sslEnabled stdin stdinOnce tty`);

export const STRINGS = names(`
    accessModes action add apiGroup apiVersion args audience bindMountOptions cachingMode certificateChainPath
    claimName clusterName command conditionType containerName creationTimestamp credentialBundlePath datasetName
    datasetUUID deletionTimestamp devicePath directory diskName diskURI dnsPolicy driver drop effect endpoints
    fieldPath fieldsType finalizers fsGroupChangePolicy fsType gateway generateName gmsaCredentialSpec
    gmsaCredentialSpecName group host hostIP hostname hostnameOverride hostnames image imagePullPolicy initiatorName ip
    iqn iscsiInterface key keyPath keyType keyring kind level localhostProfile manager matchLabelKeys medium
    mismatchLabelKeys monitors mountPath mountPropagation name nameservers namespace namespaces nodeAffinityPolicy
    nodeName nodeTaintsPolicy operation operator path pdID pdName podGroup podGroupName podGroupReplicaKey pool portals
    preemptionPolicy prefix priorityClassName procMount protectionDomain protocol pullPolicy recursiveReadOnly
    reference registry repository request resource resourceClaimName resourceClaimTemplateName resourceName
    resourceVersion restartPolicy revision role runAsUserName runtimeClassName schedulerName scheme seLinuxChangePolicy
    searches secretFile secretName selfLink server service serviceAccount serviceAccountName shareName signerName
    stopSignal storageClassName storageMode storagePolicyID storagePolicyName storagePool subPath subPathExpr subdomain
    subresource supplementalGroupsPolicy system targetContainerName targetPortal targetWWNs tenant
    terminationMessagePath terminationMessagePolicy time topologyKey type uid value values volume
    volumeAttributesClassName volumeID volumeMode volumeName volumeNamespace volumePath whenUnsatisfiable workingDir
    wwids grpc.mode cephfs.user quobyte.user rbd.user seLinuxOptions.user`);

export const STRING_MAPS = names(`
    annotations labels matchLabels nodeSelector options userAnnotations volumeAttributes`);
