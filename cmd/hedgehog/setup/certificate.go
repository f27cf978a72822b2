package setup

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"hedgehog/exchange/human"
	"hedgehog/node/httpapi"
)

// hiddenFromService are the directories that ProtectHome and PrivateTmp in the service's unit hide.
var hiddenFromService = []string{"/home/", "/root/", "/run/user/", "/tmp/", "/var/tmp/"}

// askCertificate asks for the files of a certificate. The node reads them in place, so that it sees their renewal.
func (s *setup) askCertificate() {
	s.Sayf("  The web UI and the API keep their address, and get this certificate too.")
	s.Repeat(func() error {
		certFile, err := s.askFile("The file with the certificate chain (PEM)", s.node.HTTPCert)
		if err != nil {
			return err
		}
		keyFile, err := s.askFile("The file with its private key (PEM)", s.node.HTTPKey)
		if err != nil {
			return err
		}
		pair, err := httpapi.LoadCertificate(certFile, keyFile)
		if err != nil {
			return err
		}
		if time.Now().After(pair.Leaf.NotAfter) {
			return fmt.Errorf("the certificate has expired on %s: renew it", pair.Leaf.NotAfter.Format(time.DateOnly))
		}
		if err := checkTrust(&pair); err != nil {
			s.Sayf("  warning: TradingView may refuse this certificate: %v", err)
		}
		return s.useCertificate(certFile, keyFile)
	})
}

func (s *setup) useCertificate(certFile, keyFile string) error {
	if certFile == s.node.HTTPCert && keyFile == s.node.HTTPKey {
		return nil
	}
	s.node.HTTPCert, s.node.HTTPKey = certFile, keyFile
	s.settings["http-cert"], s.settings["http-key"] = certFile, keyFile
	return s.c.Set("http-cert", certFile) // setup recognizes the restarted node by it
}

// askFile asks for a file that the node can read, and returns its absolute path.
func (s *setup) askFile(question, initial string) (string, error) {
	answer := s.Text(question, initial)
	if answer == "" || strings.HasPrefix(answer, "-----BEGIN") { // an error must not repeat a pasted key
		return "", errors.New("want the path of a file; Ctrl-C ends the setup")
	}
	path, err := human.ExpandHome(answer)
	if err != nil {
		return "", err
	}
	path, err = filepath.Abs(path)
	if err != nil {
		return "", err
	}
	target, err := filepath.EvalSymlinks(path)
	if err != nil || !s.service {
		return path, err
	}
	if isHiddenFromService(path) || isHiddenFromService(target) || !canRead(s.c.Context, "hedgehog", path) {
		return "", fmt.Errorf("the service cannot read %s: copy it now and after each renewal, and name the copy:\n"+
			"  sudo install -o hedgehog -m 600 %[1]s /etc/hedgehog/", path)
	}
	return path, nil
}

func isHiddenFromService(path string) bool {
	for _, dir := range hiddenFromService {
		if strings.HasPrefix(path, dir) {
			return true
		}
	}
	return false
}

// canRead reports whether a user can read a file. Only root can find that out.
func canRead(ctx context.Context, name, path string) bool {
	credential, err := credentialOf(name)
	if err != nil {
		return false
	}
	test := exec.CommandContext(ctx, "test", "-r", path)
	test.SysProcAttr = &syscall.SysProcAttr{Credential: credential}
	return test.Run() == nil
}

// credentialOf returns the ids of a user and of all its groups.
func credentialOf(name string) (*syscall.Credential, error) {
	u, err := user.Lookup(name)
	if err != nil {
		return nil, err
	}
	groups, err := u.GroupIds()
	if err != nil {
		return nil, err
	}
	var ids []uint32
	for _, text := range append([]string{u.Uid, u.Gid}, groups...) {
		id, err := strconv.ParseUint(text, 10, 32)
		if err != nil {
			return nil, err
		}
		ids = append(ids, uint32(id))
	}
	return &syscall.Credential{Uid: ids[0], Gid: ids[1], Groups: ids[2:]}, nil
}

// checkTrust returns an error unless the chain leads to an authority that this system trusts.
func checkTrust(pair *tls.Certificate) error {
	chain := x509.NewCertPool()
	for _, der := range pair.Certificate[1:] {
		certificate, err := x509.ParseCertificate(der)
		if err != nil {
			return err
		}
		chain.AddCert(certificate)
	}
	_, err := pair.Leaf.Verify(x509.VerifyOptions{Intermediates: chain})
	return err
}
