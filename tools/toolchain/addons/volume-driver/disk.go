package main

import (
	"errors"
	"fmt"
	"io/fs"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// mkfs.xfs refuses anything smaller. Cloud drivers round sizes up too.
const minimumSize = 300 << 20

// A disk is an XFS file system in a sparse file, mounted through a loop device. XFS, because growing a mounted ext4
// needs CAP_SYS_RESOURCE, which root often lacks in containers and CI.
type disk struct{ mountPoint string }

func (d disk) image() string { return d.mountPoint + ".img" }

// data is what pods mount. It lies below the mount point, so that a disk that is not mounted fails the pod instead of
// looking empty.
func (d disk) data() string { return filepath.Join(d.mountPoint, "data") }

// create formats and mounts the disk. Repeating it keeps the data.
func (d disk) create(size int64) error {
	if _, err := os.Stat(d.image()); errors.Is(err, fs.ErrNotExist) {
		partial := d.image() + ".part"
		if _, err := run("truncate", "--size", fmt.Sprint(max(size, minimumSize)), partial); err != nil {
			return err
		}
		if _, err := run("mkfs.xfs", "-q", "-f", partial); err != nil {
			return err
		}
		if err := os.Rename(partial, d.image()); err != nil {
			return err
		}
	}
	if err := d.mount(); err != nil {
		return err
	}
	return os.MkdirAll(d.data(), 0o755)
}

func (d disk) mount() error {
	if d.device() != "" {
		return nil
	}
	if err := os.MkdirAll(d.mountPoint, 0o755); err != nil {
		return err
	}
	// The kernel frees this loop device with the last mount, also when the cluster is killed.
	if _, err := run("mount", "-t", "xfs", "-o", "loop", d.image(), d.mountPoint); err != nil {
		return err
	}
	// Otherwise every page is cached twice, and both copies count against the pod's memory limit.
	if _, err := run("losetup", "--direct-io=on", d.device()); err != nil {
		log.Printf("continuing without direct I/O: %v", err)
	}
	return nil
}

// device is the loop device, or empty while the disk is not mounted.
func (d disk) device() string {
	device, _ := run("findmnt", "--noheadings", "--output", "SOURCE", "--mountpoint", d.mountPoint)
	return device
}

// expand grows the file system while pods use it.
func (d disk) expand(size int64) error {
	if _, err := run("truncate", "--size", fmt.Sprint(">", size), d.image()); err != nil {
		return err
	}
	if _, err := run("losetup", "--set-capacity", d.device()); err != nil {
		return err
	}
	_, err := run("xfs_growfs", d.mountPoint)
	return err
}

func (d disk) remove() error {
	if d.device() != "" {
		// The containers of a force-deleted pod may still run.
		if _, err := run("umount", "--lazy", d.mountPoint); err != nil {
			return err
		}
	}
	return errors.Join(os.RemoveAll(d.image()), os.RemoveAll(d.mountPoint))
}

func run(program string, args ...string) (string, error) {
	output, err := exec.Command(program, args...).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%s %s: %w: %s", program, strings.Join(args, " "), err, output)
	}
	return strings.TrimSpace(string(output)), nil
}
