// The storage driver of the local cluster. Like a cloud's, it provisions volumes that enforce their size, follow fsGroup,
// stay on their node and expand online.
//
// Usage: volume-driver PROVISIONER_NAME DIRECTORY KUBECONFIG
package main

import (
	"context"
	"log"
	"os"
	"path/filepath"
	"strings"
	"time"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/errors"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime"
	client "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/clientcmd"
)

const provisionedBy = "pv.kubernetes.io/provisioned-by"

var ctx = context.Background()

type driver struct {
	name, directory string
	api             *client.CoreV1Client
}

func main() {
	config, err := clientcmd.BuildConfigFromFlags("", os.Args[3])
	if err != nil {
		log.Fatal(err)
	}
	d := driver{name: os.Args[1], directory: os.Args[2], api: client.NewForConfigOrDie(config)}
	d.mountExisting()
	go watch(d, "persistentvolumeclaims", &core.PersistentVolumeClaim{}, d.reconcileClaim)
	watch(d, "persistentvolumes", &core.PersistentVolume{}, d.reclaim)
}

// watch calls reconcile for every change, and for every object every few seconds, which retries failures.
func watch[T runtime.Object](d driver, resource string, kind T, reconcile func(T) error) {
	handle := func(object any) {
		if err := reconcile(object.(T).DeepCopyObject().(T)); err != nil {
			log.Print(err)
		}
	}
	_, controller := cache.NewInformerWithOptions(cache.InformerOptions{
		ListerWatcher: cache.NewListWatchFromClient(d.api.RESTClient(), resource, "", fields.Everything()),
		ObjectType:    kind,
		ResyncPeriod:  5 * time.Second,
		Handler:       cache.ResourceEventHandlerFuncs{AddFunc: handle, UpdateFunc: func(_, now any) { handle(now) }},
	})
	controller.RunWithContext(ctx)
}

func (d driver) diskOf(volume string) disk { return disk{filepath.Join(d.directory, volume)} }

// mountExisting brings back the volumes of a cluster that was stopped: its mounts ended with it.
func (d driver) mountExisting() {
	images, _ := filepath.Glob(filepath.Join(d.directory, "*.img"))
	for _, image := range images {
		if err := (disk{strings.TrimSuffix(image, ".img")}).mount(); err != nil {
			log.Fatal(err)
		}
	}
}

func (d driver) reconcileClaim(claim *core.PersistentVolumeClaim) error {
	if claim.Annotations["volume.kubernetes.io/storage-provisioner"] != d.name || claim.DeletionTimestamp != nil {
		return nil
	}
	node := claim.Annotations["volume.kubernetes.io/selected-node"]
	if claim.Spec.VolumeName == "" && node != "" {
		return d.provision(claim, node)
	}
	if claim.Status.Phase == core.ClaimBound && claim.Spec.Resources.Requests.Storage().Cmp(*claim.Status.Capacity.Storage()) > 0 {
		return d.expand(claim)
	}
	return nil
}

func (d driver) provision(claim *core.PersistentVolumeClaim, node string) error {
	name, size := "pvc-"+string(claim.UID), claim.Spec.Resources.Requests.Storage()
	if err := d.diskOf(name).create(size.Value()); err != nil {
		return err
	}
	onNode := core.NodeSelectorRequirement{Key: core.LabelHostname, Operator: core.NodeSelectorOpIn, Values: []string{node}}
	_, err := d.api.PersistentVolumes().Create(ctx, &core.PersistentVolume{
		ObjectMeta: meta.ObjectMeta{Name: name, Annotations: map[string]string{provisionedBy: d.name}},
		Spec: core.PersistentVolumeSpec{
			Capacity:                      core.ResourceList{core.ResourceStorage: *size},
			AccessModes:                   claim.Spec.AccessModes,
			StorageClassName:              *claim.Spec.StorageClassName,
			PersistentVolumeReclaimPolicy: core.PersistentVolumeReclaimDelete,
			PersistentVolumeSource:        core.PersistentVolumeSource{Local: &core.LocalVolumeSource{Path: d.diskOf(name).data()}},
			ClaimRef:                      &core.ObjectReference{Namespace: claim.Namespace, Name: claim.Name, UID: claim.UID},
			NodeAffinity: &core.VolumeNodeAffinity{Required: &core.NodeSelector{
				NodeSelectorTerms: []core.NodeSelectorTerm{{MatchExpressions: []core.NodeSelectorRequirement{onNode}}},
			}},
		},
	}, meta.CreateOptions{})
	if errors.IsAlreadyExists(err) {
		return nil
	}
	return err
}

func (d driver) expand(claim *core.PersistentVolumeClaim) error {
	size := claim.Spec.Resources.Requests.Storage()
	volume, err := d.api.PersistentVolumes().Get(ctx, claim.Spec.VolumeName, meta.GetOptions{})
	if err != nil {
		return err
	}
	if err := d.diskOf(volume.Name).expand(size.Value()); err != nil {
		return err
	}
	volume.Spec.Capacity[core.ResourceStorage] = *size
	if _, err := d.api.PersistentVolumes().Update(ctx, volume, meta.UpdateOptions{}); err != nil {
		return err
	}
	claim.Status.Capacity[core.ResourceStorage] = *size
	_, err = d.api.PersistentVolumeClaims(claim.Namespace).UpdateStatus(ctx, claim, meta.UpdateOptions{})
	return err
}

// reclaim deletes a volume whose claim is gone.
func (d driver) reclaim(volume *core.PersistentVolume) error {
	released := volume.Status.Phase == core.VolumeReleased && volume.DeletionTimestamp == nil
	if !released || volume.Annotations[provisionedBy] != d.name || volume.Spec.PersistentVolumeReclaimPolicy != core.PersistentVolumeReclaimDelete {
		return nil
	}
	if err := d.diskOf(volume.Name).remove(); err != nil {
		return err
	}
	return d.api.PersistentVolumes().Delete(ctx, volume.Name, meta.DeleteOptions{})
}
