// workload is the application of the lifelike lab (`workload serve`), and its stand-in for kube-vip (`workload hold-lease`).
package main

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"regexp"
	"strings"
	"time"
)

func main() {
	host, err := os.Hostname()
	check(err)
	switch {
	case len(os.Args) == 2 && os.Args[1] == "serve":
		serve(host)
	case len(os.Args) == 3 && os.Args[1] == "hold-lease":
		holdLease(os.Args[2], "stand-in-"+host)
	default:
		log.Fatal("usage: workload serve | workload hold-lease KUBECONFIG")
	}
}

// serve answers / with the pod's name, and /visit/NAMESPACE/SERVICE with the answer of that Service, which it finds by name.
func serve(pod string) {
	client := http.Client{Timeout: 30 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	http.HandleFunc("/{$}", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, pod) })
	http.HandleFunc("/visit/{namespace}/{service}", func(w http.ResponseWriter, r *http.Request) {
		url := fmt.Sprintf("http://%s.%s.svc.cluster.local./", r.PathValue("service"), r.PathValue("namespace"))
		answer, err := client.Get(url)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadGateway)
			return
		}
		defer answer.Body.Close()
		w.WriteHeader(answer.StatusCode)
		io.Copy(w, answer.Body)
	})
	log.Fatal(http.ListenAndServe(":8080", nil))
}

// holdLease renews a Lease for ever. It reads the kubeconfig once and survives errors, so only a restart loads a renewed certificate.
func holdLease(kubeconfig, name string) {
	text, err := os.ReadFile(kubeconfig)
	check(err)
	field := func(key string) string {
		found := regexp.MustCompile(`(?m)^\s*` + key + `: "?([^"\s]+)`).FindSubmatch(text)
		if found == nil {
			log.Fatalf("%s has no %s", kubeconfig, key)
		}
		return string(found[1])
	}
	decoded := func(key string) []byte {
		data, err := base64.StdEncoding.DecodeString(field(key))
		check(err)
		return data
	}
	pair, err := tls.X509KeyPair(decoded("client-certificate-data"), decoded("client-key-data"))
	check(err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(decoded("certificate-authority-data"))
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{pair}}}
	client := http.Client{Timeout: 10 * time.Second, Transport: transport}
	url := field("server") + "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/" + name + "?fieldManager=stand-in"
	for ; ; time.Sleep(2 * time.Second) {
		now := time.Now().UTC().Format("2006-01-02T15:04:05.000000Z")
		lease := fmt.Sprintf(`{"apiVersion":"coordination.k8s.io/v1","kind":"Lease","metadata":{"name":%q},"spec":{"renewTime":%q}}`, name, now)
		request, err := http.NewRequest(http.MethodPatch, url, strings.NewReader(lease))
		check(err)
		request.Header.Set("Content-Type", "application/apply-patch+yaml")
		answer, err := client.Do(request)
		if err != nil {
			log.Print(err)
			continue
		}
		body, _ := io.ReadAll(answer.Body)
		answer.Body.Close()
		if answer.StatusCode >= 300 {
			log.Printf("%s: %s", answer.Status, body)
		}
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
